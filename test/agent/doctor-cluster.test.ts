import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type AnnouncedTool, type Client, createClient, type RouteReport } from "../../client/index.ts";
import { ClusterAgent, startCluster, type TestCluster } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { background, eventually, outcome } from "../support/programs.ts";
import { program, startAgent, temporaryDir } from "./support.ts";

const network = newNetwork();

interface Found {
	readonly Code: string;
	readonly Advice: string;
}

async function run(command: string, host: string, args: readonly string[] = []) {
	const words = [program, command, "-format=json", "-http-addr", `${host}:8500`, ...args];
	const { exitCode, stdout, stderr } = await outcome(process.execPath, words);
	if (stdout === "") throw new Error(stderr);
	return { exitCode, json: JSON.parse(stdout) as unknown };
}

/** Reruns `disco doctor` until it finds exactly these problems, and returns them. */
async function waitForFindings(host: string, codes: readonly string[]): Promise<readonly Found[]> {
	let last: readonly string[] = [];
	const seen = eventually(codes.join() || "nothing", async () => {
		const found = (await run("doctor", host)).json as readonly Found[];
		last = found.map(({ Code }) => Code);
		return last.join() === codes.join() ? found : undefined;
	});
	return seen.catch((error: unknown) => {
		throw new Error(`instead of ${codes.join()}: ${last.join()}`, { cause: error });
	});
}

/** Inserts the agent's address before the last word, where options are allowed. */
function insert(words: readonly string[], host: string): readonly string[] {
	return [...words.slice(0, -1), `-http-addr=${host}:8500`, ...words.slice(-1)];
}

describe("disco doctor in a cluster that loses its servers", () => {
	const prefix = newNetwork();
	const dir = temporaryDir();
	let cluster: TestCluster;
	beforeAll(async () => {
		const args = ["-hcl", 'autopilot { server_stabilization_time = "0s" }'];
		cluster = await startCluster(prefix, { dir, args, multiplier: 2 });
	}, 60_000);
	afterAll(() => cluster.close());

	it("finds no problems in a healthy cluster, on servers or clients", async () => {
		await waitForFindings(`${prefix}.1`, []);
		await waitForFindings(`${prefix}.4`, []);
		const { exitCode, json } = await run("status", `${prefix}.4`);
		expect({ exitCode, json }).toMatchObject({
			exitCode: 0,
			json: { Status: "healthy", FailureTolerance: 1, Findings: [] },
		});
	});

	it("warns that a fourth server does not improve the cluster", async () => {
		const join = [1, 2, 3].map((number) => `-retry-join=${prefix}.${number}`);
		const fourth = new ClusterAgent("s4", `${prefix}.5`, ["-server", `-data-dir=${temporaryDir()}`, ...join]);
		fourth.start();
		await waitForFindings(`${prefix}.1`, ["SERVERS_EVEN"]);
		await outcome(process.execPath, [program, "leave", "-http-addr", `${fourth.host}:8500`]);
		fourth.client.close();
		await fourth.end("SIGKILL");
		await waitForFindings(`${prefix}.1`, []);
	});

	it("finds that the leader is missing, and says how to recover after two servers were lost", async () => {
		const [left, ...others] = cluster.servers;
		const [first, second] = others;
		if (left === undefined || first === undefined || second === undefined) throw new Error("three servers are missing");
		await left.client.kv.put("kept", "value");
		await first.end("SIGKILL");

		await eventually("one server less", async () => {
			const { exitCode, json } = await run("status", left.host);
			const codes = (json as { readonly Findings: readonly Found[] }).Findings.map(({ Code }) => Code);
			return exitCode > 0 && codes.includes("NO_SPARE_SERVER");
		});

		// The leader can be gone seconds before gossip reports the server, and the commands count live servers by gossip.
		await second.end("SIGKILL");
		await eventually("gossip reports the second server", async () =>
			(await left.client.agent.members()).some(({ Name, Status }) => Name === second.name && Status !== 1),
		);
		const [fault] = await waitForFindings(left.host, ["NO_LEADER"]);
		const advice = fault?.Advice ?? "";

		for (const words of [
			["force-leave", second.name],
			["operator", "raft", "remove-peer", `-address=${second.serverAddress}`],
		]) {
			const { exitCode, stderr } = await outcome(process.execPath, [program, ...insert(words, left.host)]);
			expect({ words, exitCode, stderr }).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("peers.json") });
		}

		// Follow the advice exactly: create the file that it names with the content that it shows.
		const path = join(dir, left.name, "raft/peers.json");
		expect(advice).toContain(path);

		const content = advice.split("\n").find((line) => line.trim().startsWith("[")) ?? "";
		await left.end("SIGTERM");
		writeFileSync(path, content);
		left.start();
		await cluster.leader([left]);
		expect((await left.client.kv.get("kept")).value?.Value).toBe(Buffer.from("value").toString("base64"));
	}, 120_000);
});

describe("disco doctor finds", () => {
	const agents: ClusterAgent[] = [];
	const startOne = (name: string, host: string, args: readonly string[], inside: readonly string[] = []) => {
		const dir = temporaryDir();
		const agent = new ClusterAgent(name, host, [`-data-dir=${dir}`, "-retry-interval=500ms", ...args], { inside, dir });
		agents.push(agent);
		agent.start();
		return agent;
	};
	afterAll(async () => {
		for (const each of agents) each.client.close();
		await Promise.all(agents.map((each) => each.end("SIGKILL")));
	});

	it("a server that waits for others, and an agent that has not found any servers", async () => {
		const alone = startOne("alone", `${network}.1`, ["-server", "-bootstrap-expect=3"]);
		await eventually("the first agent", () => alone.client.agent.members());
		const [waiting] = await waitForFindings(`${network}.1`, ["NO_LEADER"]);
		expect(waiting).toMatchObject({ Text: expect.stringContaining("is waiting for 3 servers, and 1 is present") });
		startOne("lost", `${network}.2`, []);
		const [lost] = await waitForFindings(`${network}.2`, ["NO_LEADER"]);
		expect(lost).toMatchObject({ Text: expect.stringContaining("has not found any servers") });
	});

	it("names that differ only in case", async () => {
		startOne("s1", `${network}.11`, ["-server", "-bootstrap"]);
		for (const [at, name] of ["Web", "web"].entries())
			startOne(name, `${network}.1${at + 2}`, [`-retry-join=${network}.11`]);
		const [fault] = await waitForFindings(`${network}.11`, ["NAME_DOUBLE"]);
		expect(fault).toMatchObject({
			Text: expect.stringMatching(new RegExp(`Web at ${network}.12:8301 and web at ${network}.13:8301`)),
		});
	});

	it("a second server with its own state", async () => {
		startOne("s1", `${network}.21`, ["-server", "-bootstrap"]);
		await waitForFindings(`${network}.21`, []);
		startOne("s2", `${network}.22`, ["-server", "-bootstrap"]);
		await waitForFindings(`${network}.22`, []);
		await outcome(process.execPath, [program, "join", `-http-addr=${network}.21:8500`, `${network}.22`]);
		await waitForFindings(`${network}.21`, ["SERVER_SEPARATE"]);
	});

	it("a member without the current gossip key", async () => {
		const key = randomBytes(32).toString("base64");
		const server = startOne("s1", `${network}.31`, ["-server", "-bootstrap", `-encrypt=${key}`]);
		await waitForFindings(`${network}.31`, []);
		const install = ["keyring", "-install", randomBytes(32).toString("base64"), `-http-addr=${network}.31:8500`];
		expect((await outcome(process.execPath, [program, ...install])).exitCode).toBe(0);
		// Restart the server, because a new member would otherwise be given the key that was just installed.
		await server.end("SIGKILL");
		server.start();
		await waitForFindings(`${network}.31`, []);
		startOne("c1", `${network}.32`, [`-encrypt=${key}`, `-retry-join=${network}.31`]);
		await waitForFindings(`${network}.31`, ["GOSSIP_KEYS_DIFFER"]);
	});

	it("that no other server may be stopped while one is lost", async () => {
		const hosts = [1, 2, 3].map((number) => `${network}.4${number}`);
		// The lost server keeps its vote, as in the first seconds after a failure.
		const keep = 'autopilot { cleanup_dead_servers = false server_stabilization_time = "0s" }';
		const join = hosts.map((host) => `-retry-join=${host}`);
		const [, second, third] = hosts.map((host, at) =>
			startOne(`s${at + 1}`, host, ["-server", "-bootstrap-expect=3", "-hcl", keep, ...join]),
		);

		await waitForFindings(`${network}.41`, []);
		await third?.end("SIGKILL");
		await waitForFindings(`${network}.41`, ["SERVER_FAILED", "NO_SPARE_SERVER"]);

		const refused = await outcome(process.execPath, [program, "leave", `-http-addr=${second?.host}:8500`]);
		expect(refused.exitCode).toBe(1);
		expect(refused.stderr).toMatch(/removing s2 would block all writes.*Restart s3 or/);

		await waitForFindings(`${network}.41`, ["SERVER_FAILED", "NO_SPARE_SERVER"]);
	}, 90_000);

	it("a server whose clock is wrong", async () => {
		startOne("s1", `${network}.51`, ["-server", "-bootstrap"]);
		startOne("s2", `${network}.52`, ["-server", `-retry-join=${network}.51`, `-client=${network}.53`]);

		// Proxies the second server's responses, with the timestamp of a machine whose clock is a minute behind.
		const late = createServer((request, response) => {
			fetch(`http://${network}.53:8500${request.url}`).then(async (reply) => {
				const date = new Date(Date.now() - 60_000).toUTCString();
				response.writeHead(reply.status, { Date: date }).end(Buffer.from(await reply.arrayBuffer()));
			}, response.destroy);
		}).listen(8500, `${network}.52`);

		await eventually("CLOCK_DIFFERS", async () => {
			const found = (await run("doctor", `${network}.51`)).json as readonly (Found & { readonly Text: string })[];
			return found.some(({ Code, Text }) => Code === "CLOCK_DIFFERS" && /s2 is (59s|1m0s) behind/.test(Text));
		});

		late.close();
	});
});

describe("the status", () => {
	const Traffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
	const route: RouteReport = {
		Address: "shop.test",
		Service: "shop",
		State: "ok",
		Ready: 1,
		Total: 1,
		Problems: [],
		Options: [],
		Traffic,
		Instances: [],
	};
	const shop = { Name: "shop", Port: 80, Meta: { route: "shop.test" } };
	const disco = (address: string, ...words: readonly string[]) =>
		outcome(process.execPath, [program, ...words], { env: { CONSUL_HTTP_ADDR: address } });

	/** Announces a state as a balancer does, until the client is closed. */
	async function announcing(address: string, state: () => Partial<ReturnType<AnnouncedTool["state"]>>) {
		const whole = () => ({ Ready: true, Summary: "", Files: [], Routes: [route], ...state() });
		const client = createClient({ address, tool: { name: "disco-template", version: async () => "", state: whole } });
		await client.status.leader();
		return client;
	}

	async function expectCodes(client: Client, codes: readonly string[]): Promise<void> {
		const present = async () => (await client.status.verdict()).Problems.map(({ Code }) => Code);
		await expect.poll(present, { timeout: 40_000, interval: 200 }).toEqual(codes);
	}

	it("follows a balancer from another agent, and still responds without a leader", async () => {
		const cluster = await startCluster(newNetwork(), {
			args: ["-hcl", 'autopilot { server_stabilization_time = "0s" }'],
			multiplier: 2,
		});
		const { client, host } = cluster.clientAgent;
		const address = `${host}:8500`;
		const [own, ...others] = cluster.servers as [ClusterAgent, ...ClusterAgent[]];
		let state: Parameters<typeof announcing>[1] = () => ({
			Routes: [{ ...route, Warnings: ["a label has no effect"] }],
		});
		await client.agent.registerService(shop);
		let balancer = await announcing(`${own.host}:8500`, () => state());
		try {
			await expectCodes(client, []);
			for (const words of [["routes"], ["routes", "shop.test"]])
				expect(await disco(address, ...words)).toMatchObject({
					exitCode: 0,
					stdout: expect.stringContaining("a label has no effect"),
				});

			state = () => ({ Routes: [{ ...route, State: "down", Ready: 0, Problems: ["no users"], Cause: "invalid" }] });
			await expectCodes(client, ["route-down"]);
			expect(await disco(address, "status")).toMatchObject({
				exitCode: 2,
				stdout: expect.stringMatching(/^CRITICAL {2}A route is down.\n\nshop.test: no users/),
			});
			expect((await run("status", host)).json).toMatchObject({ Findings: [{ Code: "ROUTE_PROBLEM" }] });
			const { client: leader } = await cluster.leader();
			await eventually("the metric", async () =>
				(await leader.agent.metrics()).Gauges.some(
					({ Name, Labels, Value }) => Name.endsWith(".problems") && Labels["code"] === "route-down" && Value === 1,
				),
			);

			state = () => ({ Routes: [], Problems: [{ Code: "port-in-use", Text: "port 80 is in use" }] });
			await expectCodes(client, ["port-in-use"]);
			expect(await disco(address, "routes")).toMatchObject({
				exitCode: 2,
				stdout: "",
				stderr: expect.stringContaining("port 80 is in use"),
			});

			balancer.close();
			await eventually(
				"the balancer is missed",
				async () => (await client.status.verdict()).Counts["balancer-missing"] === 1,
			);
			expect(await disco(address, "routes")).toMatchObject({
				exitCode: 2,
				stdout: "",
				stderr: expect.stringContaining("routes of service shop"),
			});

			balancer = await announcing(`${own.host}:8500`, () => state());
			await Promise.all(others.map((each) => each.end("SIGKILL")));
			await expectCodes(own.client, ["no-leader", "port-in-use"]);
			await expectCodes(client, ["no-leader"]);
		} finally {
			balancer.close();
			await cluster.close();
		}
	}, 180_000);

	it("is unknown after a restart, gets the state of an idle tool again, and misses a registrator that was killed", async () => {
		const [host, dir] = [`${network}.71`, temporaryDir()];
		let agent = await startAgent(host, { dir });
		const { httpAddress: address } = agent;
		const balancer = await announcing(address, () => ({}));
		const source = ["-ip", host, "-source", `dir=${temporaryDir()}`];
		const registrator = background(process.execPath, ["dist/disco-registrator.js", ...source, `consul://${address}`]);

		try {
			await agent.client.agent.registerService(shop);
			await eventually("both tools", async () => (await agent.client.consumers.tools()).length === 2);
			await agent.kill("SIGKILL");
			agent = await startAgent(host, { dir, httpPort: Number(address.split(":")[1]) });
			const first = await agent.client.status.verdict({ routes: true });
			expect(first.Status).toBeOneOf(first.Balancers?.length === 0 ? ["unknown"] : ["unknown", "ok"]);
			await expectCodes(agent.client, []);
			// A tool counts as missing only if it had been reporting for five seconds.
			await eventually("both tools are back", async () => (await agent.client.consumers.tools()).length === 2);
			const readUptime = async () =>
				Number((await agent.client.agent.metrics()).Gauges.find(({ Name }) => Name.endsWith("uptime_seconds"))?.Value);
			const backAt = await readUptime();
			await eventually("ten more seconds of the agent", async () => (await readUptime()) > backAt + 10);
			await registrator.stop("SIGKILL");
			await expectCodes(agent.client, ["registrator-silent"]);
		} finally {
			balancer.close();
			await registrator.stop("SIGKILL");
			await agent.kill("SIGKILL");
		}
	}, 120_000);

	it("is never all right for a token that may not see everything, and names nothing hidden", async () => {
		const acl = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';
		const agent = await startAgent(`${network}.72`, { args: ["-hcl", acl] });
		const root = createClient({ address: agent.httpAddress, token: "root" });
		const down = { ...route, Address: "secret.test", Service: "secret", State: "down" } as const;
		const balancer = await announcing(agent.httpAddress, () => ({ Routes: [down] }));

		try {
			await root.agent.registerService({ Name: "secret", Check: { TTL: "1h" } });
			await root.agent.updateCheck("service:secret", { status: "critical", output: "" });
			await expectCodes(root, ["route-down", "service-critical", "service-down"]);
			const denied = ['service "secret"', 'service_prefix ""', 'node_prefix ""'];
			for (const [at, rule] of denied.entries()) {
				const Rules = `${rule} { policy = "deny" } agent_prefix "" { policy = "${at === 0 ? "read" : "deny"}" }`;
				const Policies = [{ ID: (await root.acl.createPolicy({ Name: `p${at}`, Rules })).ID }];
				const { SecretID: secret } = await root.acl.createToken({ Policies });
				await root.call({
					method: "PUT",
					path: "/v1/acl/token/00000000-0000-0000-0000-000000000002",
					json: { Policies },
				});
				for (const token of [secret, ""]) {
					const status = await agent.client.status.verdict({ token, routes: true });
					expect(status).toMatchObject({ Status: "unknown", Counts: { "token-limited": 1 } });
					expect([status.Overview !== undefined, JSON.stringify(status).includes("secret")]).toEqual([at === 0, false]);
				}
			}
			await expect(agent.client.status.verdict({ token: "invented" })).rejects.toThrow("403");
		} finally {
			for (const each of [balancer, root]) each.close();
			await agent.kill("SIGKILL");
		}
	});
});
