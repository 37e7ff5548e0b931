import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmodSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { decode, encode } from "dns-packet";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually, outcome, whileRunning } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const network = newNetwork();

const host = `${network}.31`;

async function doctor(address: string, args: readonly string[] = []) {
	const { exitCode, stdout, stderr } = await outcome(process.execPath, [
		program,
		"doctor",
		"-format=json",
		"-http-addr",
		address,
		...args,
	]);
	if (stdout === "") throw new Error(stderr);
	const codes = (JSON.parse(stdout) as readonly { readonly Code: string }[]).map(({ Code }) => Code);
	// A failure is reported at once, without waiting for the reports of tools to a new agent.
	return { exitCode, codes: codes.length > 1 ? codes.filter((code) => code !== "STARTING") : codes };
}

/** Starts an HTTP server that stands in for the agent. */
async function startFakeAgent(listener: RequestListener): Promise<string> {
	const server = createServer(listener).listen(0, host);
	await once(server, "listening");
	server.unref();
	return `${host}:${(server.address() as AddressInfo).port}`;
}

/** Starts a DNS server that knows no names. */
async function emptyResolver(): Promise<string> {
	const socket = createSocket("udp4");
	socket.on("message", (message, { port, address }) => {
		const { id, questions } = decode(message);
		// A flags value of 3 means NXDOMAIN.
		socket.send(encode({ type: "response", id: id ?? 0, flags: 3, questions: questions ?? [] }), port, address);
	});
	socket.bind(0, host);
	await once(socket, "listening");
	socket.unref();
	return `${host}:${socket.address().port}`;
}

/** Creates `NAME.pem` with the key `key.pem`, and returns the path of the certificate. */
function certificate(name: string, days: number): string {
	const dir = temporaryDir();
	const file = join(dir, `${name}.pem`);
	execFileSync(
		"openssl",
		["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", String(days)].concat([
			"-subj",
			"/CN=doctor.test",
			"-keyout",
			join(dir, "key.pem"),
			"-out",
			file,
		]),
		{ stdio: "ignore" },
	);

	return file;
}

describe("disco doctor finds", () => {
	let agent: TestAgent;
	beforeAll(async () => {
		agent = await startAgent(host);
	});
	afterAll(() => agent.kill("SIGKILL"));

	/** Injects a fault, asserts that its code is reported, and removes the fault again. */
	async function found(code: string, fault: () => Promise<() => Promise<unknown>>) {
		const repair = await fault();
		const seen = await eventually(code, async () => {
			const each = await doctor(agent.httpAddress);
			// A check that has no result yet is reported with a different code.
			return each.codes.includes(code) ? each : undefined;
		});
		await repair();
		expect(seen).toEqual({ exitCode: 1, codes: [code] });
	}

	/** Registers a node with its services in the catalog. */
	async function node(name: string, address: string, services: readonly object[], meta: Record<string, string> = {}) {
		for (const Service of services) {
			await agent.client.catalog.register({ Node: name, Address: address, NodeMeta: meta, Service } as never);
		}
		return () => agent.client.catalog.deregister({ Node: name });
	}

	it("nothing on a healthy agent", async () => {
		const service = createTcpServer().listen(0, host);
		await once(service, "listening");
		const { port } = service.address() as AddressInfo;
		await agent.client.agent.registerService({
			Name: "well",
			Port: port,
			Check: { TCP: `${host}:${port}`, Interval: "1s" },
		});
		await eventually(
			"the check passes",
			async () => (await agent.client.health.service("well", { passing: true })).value.length === 1,
		);
		await node("outside", "10.9.9.9", [{ ID: "db", Service: "db", Port: 5432 }], { "external-node": "true" });

		expect(await doctor(agent.httpAddress, ["-certificate", certificate("long", 300)])).toEqual({
			exitCode: 0,
			codes: [],
		});

		const text = await outcome(process.execPath, [program, "doctor", "-http-addr", agent.httpAddress]);
		expect(text).toMatchObject({ exitCode: 0, stdout: "Nothing is wrong.\n" });
		await agent.client.agent.deregisterService("well");
		await agent.client.catalog.deregister({ Node: "outside" });
		service.close();
	});

	it.each([
		["AGENT_UNREACHABLE", async () => `${host}:1`],
		["NOT_AN_AGENT", () => startFakeAgent((_, response) => response.writeHead(404).end("<html>"))],
		["TOKEN_REFUSED", () => startFakeAgent((_, response) => response.writeHead(403).end("Permission denied"))],
		["AGENT_SILENT", () => startFakeAgent(() => {})],
	])("%s", async (code, address) => {
		expect(await doctor(await address())).toEqual({ exitCode: 1, codes: [code] });
	});

	it("what only the agent knows, such as the record of a killed deployment", () =>
		found("DEPLOY_UNFINISHED", async () => {
			const key = "disco/routes/state/deploy/shop/lock";
			const record = { Author: "ci", Since: new Date().toISOString(), Pending: { "web@n1": [] } };
			await agent.client.kv.put(key, JSON.stringify(record));
			return () => agent.client.kv.delete(key);
		}));

	it("a failure if the agent cannot give its status, although its other endpoints respond", async () => {
		const passedOn = await startFakeAgent((request, response) => {
			if (request.url?.startsWith("/v1/disco/verdict")) response.writeHead(500).end("failed");
			else
				fetch(`http://${agent.httpAddress}${request.url}`).then(
					async (reply) => response.end(await reply.text()),
					response.destroy,
				);
		});
		expect((await doctor(passedOn)).exitCode).toBe(1);
	});

	it.each([
		["disco", (url: string) => url.replace(/clock=\d+/, `clock=${Date.now() + 60_000}`)],
		["Consul", (url: string) => url.replace("/v1/disco/", "/v1/absent/")],
	])("CLOCK_DIFFERS with %s", async (_, rewrite) => {
		const passedOn = await startFakeAgent((request, response) => {
			fetch(`http://${agent.httpAddress}${rewrite(request.url ?? "")}`).then(async (reply) => {
				const body = Buffer.from(await reply.arrayBuffer());
				const late = new Date(Date.now() - 60_000).toUTCString();
				response.writeHead(reply.status, { "Content-Type": "application/json", Date: late }).end(body);
			}, response.destroy);
		});
		expect((await doctor(passedOn)).codes).toEqual(["CLOCK_DIFFERS"]);
	});

	it("takes one delayed request for no difference of the clocks", async () => {
		let delayed = 0;
		const passedOn = await startFakeAgent((request, response) => {
			const url = request.url?.replace(/clock=\d+/, (text) => (delayed++ > 0 ? text : `clock=${Date.now() - 3_000}`));
			fetch(`http://${agent.httpAddress}${url}`).then(async (reply) => {
				const body = Buffer.from(await reply.arrayBuffer());
				response.writeHead(reply.status, { "Content-Type": "application/json" }).end(body);
			}, response.destroy);
		});
		expect((await doctor(passedOn)).codes).toEqual([]);
	});

	it("NO_LEADER", async () => {
		const dir = temporaryDir();
		const args = ["-data-dir", dir, "-node=n2", "-http-port=18500", "-dns-port=-1", "-log-level=warn"];
		launchAgent(args, { host: `${network}.32`, dir, until: "test" });

		const seen = await eventually("the agent", async () => {
			const each = await doctor(`${network}.32:18500`);
			return each.codes.includes("AGENT_UNREACHABLE") ? undefined : each;
		});
		expect(seen.codes).toEqual(["NO_LEADER"]);
	});

	it("DNS_NOT_FORWARDED", async () => {
		const resolver = await emptyResolver();
		expect((await doctor(agent.httpAddress, ["-resolver", resolver])).codes).toEqual(["DNS_NOT_FORWARDED"]);
		const forwarding = `${agent.host}:${agent.dnsPort}`;
		expect((await doctor(agent.httpAddress, ["-resolver", forwarding])).codes).toEqual([]);
	});

	it("TTL_EXPIRED", () =>
		found("TTL_EXPIRED", async () => {
			await agent.client.agent.registerCheck({ Name: "beat", TTL: "100ms", Status: "passing" });
			return () => agent.client.agent.deregisterCheck("beat");
		}));

	it("PORT_CLOSED", () =>
		found("PORT_CLOSED", async () => {
			await agent.client.agent.registerService({ Name: "closed", Address: host, Port: 1 });
			return () => agent.client.agent.deregisterService("closed");
		}));

	it("NAME_NOT_DNS", () =>
		found("NAME_NOT_DNS", async () => {
			await agent.client.agent.registerService({ Name: "my_service" });
			return () => agent.client.agent.deregisterService("my_service");
		}));

	it("SERVICE_ORPHANED", () =>
		found("SERVICE_ORPHANED", () =>
			node("n1", host, [{ ID: "left", Service: "left" }]).then(
				() => () => agent.client.catalog.deregister({ Node: "n1", ServiceID: "left" }),
			),
		));

	it("NODE_ORPHANED", () =>
		found("NODE_ORPHANED", () => node("gone", "10.9.9.1", [{ ID: "a", Service: "a", Port: 1 }])));

	it("NODE_ADDRESS_DOUBLE", () =>
		found("NODE_ADDRESS_DOUBLE", () => node("twin", host, [{ ID: "t", Service: "t" }], { "external-node": "true" })));

	it("INSTANCE_DOUBLE", () =>
		found("INSTANCE_DOUBLE", () =>
			node(
				"outside",
				"10.9.9.2",
				[
					{ ID: "w1", Service: "w", Port: 80 },
					{ ID: "w2", Service: "w", Port: 80 },
				],
				{ "external-node": "true" },
			),
		));

	it("SERVICE_CRITICAL", () =>
		found("SERVICE_CRITICAL", async () => {
			const checked = { TCP: `${host}:1`, Interval: "1s" };
			await agent.client.agent.registerService({ Name: "down", Address: host, Port: 1, Check: checked });
			return () => agent.client.agent.deregisterService("down");
		}));

	it("CHECK_TIMEOUT", async () => {
		// A server that accepts connections but never responds.
		const silent = createTcpServer().listen(0, host);
		await once(silent, "listening");
		const { port } = silent.address() as AddressInfo;
		await found("CHECK_TIMEOUT", async () => {
			const checked = { HTTP: `http://${host}:${port}/`, Interval: "1s", Timeout: "100ms" };
			await agent.client.agent.registerService({ Name: "slow", Address: host, Port: port, Check: checked });
			return () => agent.client.agent.deregisterService("slow");
		});
		silent.close();
	});

	it("MAINTENANCE", () =>
		found("MAINTENANCE", async () => {
			await agent.client.agent.maintenance(true, { reason: "new disk" });
			return () => agent.client.agent.maintenance(false);
		}));

	it("PORT_TAKEN when an agent cannot start because of it", async () => {
		const script = `require("node:dgram").createSocket("udp4").bind(8600, "127.0.0.1", () => {
			const run = (...args) => require("node:child_process").spawnSync(process.execPath, ["${program}", ...args], { encoding: "utf8" });
			console.log(JSON.stringify([run("agent", "-dev").status, JSON.parse(run("doctor", "-format=json").stdout)]));
			process.exit();
		})`;
		const network = ["--net", "sh", "-c", 'ip link set lo up; exec "$@"', "sh"];
		const { stdout } = await outcome("unshare", [...network, process.execPath, "-e", script]);
		expect(JSON.parse(stdout)).toMatchObject([1, [{ Code: "PORT_TAKEN" }]]);
	});

	it("REMOTE_EXEC_OPEN", async () => {
		const open = await startAgent(`${network}.34`, {
			args: ["-client=0.0.0.0", "-hcl", "disable_remote_exec = false"],
		});
		try {
			expect((await doctor(open.httpAddress.replace(open.host, "127.0.0.1"))).codes).toEqual(["REMOTE_EXEC_OPEN"]);
		} finally {
			await open.kill("SIGKILL");
		}
	});

	it("DESCRIPTORS_FEW", async () => {
		const few = await startAgent(`${network}.35`, {
			dir: temporaryDir(),
			inside: ["prlimit", "--nofile=1000:1000"],
		});
		try {
			expect((await doctor(few.httpAddress)).codes).toEqual(["DESCRIPTORS_FEW"]);
		} finally {
			await few.kill("SIGKILL");
		}
	});

	it("DISK_FULL", async () => {
		const dir = temporaryDir();
		execFileSync("mount", ["-t", "tmpfs", "-o", "size=64m,mode=700", "tmpfs", dir]);
		try {
			const full = await startAgent(`${network}.37`, { dir });
			try {
				expect((await doctor(full.httpAddress)).codes).toEqual(["DISK_FULL"]);
			} finally {
				await full.kill("SIGKILL");
			}
		} finally {
			execFileSync("umount", ["-l", dir]);
		}
	});

	it("API_OPEN on a public address", async () => {
		const network = 'ip link set lo up; ip addr add 192.0.2.7/32 dev lo; exec "$@"';
		const inside = ["unshare", "--net", "sh", "-c", network, "sh"];
		const open = launchAgent(["-dev", "-bind=192.0.2.7", "-client=0.0.0.0", "-node=n1"], { inside, until: "test" });

		// While no agent responds, disco doctor tries to open the agent's ports and reports those that are in use.
		await whileRunning([open], "an agent in its own network", () => /\[INFO\].* ready/.test(open.output()));
		const inNetwork = ["--net", "-t", String(open.child.pid), process.execPath, program];
		const { stdout } = await outcome("nsenter", [...inNetwork, "doctor", "-format=json"]);
		expect(JSON.parse(stdout)).toMatchObject([{ Code: "API_OPEN" }]);
	});

	it("the certificate that HTTPS clients see", async () => {
		const file = certificate("short", 2);
		const tls = `tls { https { cert_file = "${file}" key_file = "${join(file, "../key.pem")}" } } ports { https = 18501 }`;
		const secure = await startAgent(`${network}.38`, { args: ["-hcl", tls] });
		try {
			expect((await doctor(secure.httpAddress)).codes).toEqual(["CERTIFICATE_EXPIRES"]);
		} finally {
			await secure.kill("SIGKILL");
		}
	});

	it("SCRIPTS_OPEN and FOLDER_OPEN", async () => {
		const dir = temporaryDir();
		writeFileSync(join(dir, "config.json"), '{"enable_script_checks": true}');
		const open = await startAgent(`${network}.33`, {
			dir,
			// Only `-compat` lets other machines register scripts without a token.
			args: ["-compat", "-client=0.0.0.0", `-config-file=${join(dir, "config.json")}`],
		});

		try {
			chmodSync(dir, 0o777);
			// A socket bound to all addresses sends its replies from the machine's first address.
			const address = open.httpAddress.replace(open.host, "127.0.0.1");
			// Whether API_OPEN is found depends on the addresses of this machine.
			const codes = (await doctor(address)).codes.filter((code) => code !== "API_OPEN");
			expect(codes).toEqual(["SCRIPTS_OPEN", "FOLDER_OPEN"]);
		} finally {
			await open.kill("SIGKILL");
		}
	});

	it("CERTIFICATE_EXPIRES", async () => {
		expect((await doctor(agent.httpAddress, ["-certificate", certificate("short", 2)])).codes).toEqual([
			"CERTIFICATE_EXPIRES",
		]);
	});
});
