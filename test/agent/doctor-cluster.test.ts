import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ClusterAgent, startCluster, type TestCluster } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, temporaryFolder } from "./support.ts";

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

/** Repeats `disco doctor` until it finds exactly these faults, and returns them. */
async function finds(host: string, codes: readonly string[]): Promise<readonly Found[]> {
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
	const folder = temporaryFolder();
	let cluster: TestCluster;
	beforeAll(async () => {
		const args = ["-hcl", 'autopilot { server_stabilization_time = "0s" }'];
		cluster = await startCluster(prefix, { folder, args, multiplier: 2 });
	}, 60_000);
	afterAll(() => cluster.close());

	it("finds no faults in a healthy cluster, at servers and at clients", async () => {
		await finds(`${prefix}.1`, []);
		await finds(`${prefix}.4`, []);
		const { exitCode, json } = await run("status", `${prefix}.4`);
		expect({ exitCode, json }).toMatchObject({
			exitCode: 0,
			json: { Status: "healthy", FailureTolerance: 1, Findings: [] },
		});
	});

	it("warns that a fourth server does not improve the cluster", async () => {
		const join = [1, 2, 3].map((number) => `-retry-join=${prefix}.${number}`);
		const fourth = new ClusterAgent("s4", `${prefix}.5`, ["-server", `-data-dir=${temporaryFolder()}`, ...join]);
		fourth.start();
		await finds(`${prefix}.1`, ["SERVERS_EVEN"]);
		await outcome(process.execPath, [program, "leave", "-http-addr", `${fourth.host}:8500`]);
		fourth.client.close();
		await fourth.end("SIGKILL");
		await finds(`${prefix}.1`, []);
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
		await second.end("SIGKILL");
		const [fault] = await finds(left.host, ["NO_LEADER"]);
		const advice = fault?.Advice ?? "";
		for (const words of [
			["force-leave", second.name],
			["operator", "raft", "remove-peer", `-address=${second.serverAddress}`],
		]) {
			const { exitCode, stderr } = await outcome(process.execPath, [program, ...insert(words, left.host)]);
			expect({ words, exitCode, stderr }).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("peers.json") });
		}
		// Follow the advice exactly: create the file that it names with the content that it shows.
		const path = join(folder, left.name, "raft/peers.json");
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
		const agent = new ClusterAgent(
			name,
			host,
			[`-data-dir=${temporaryFolder()}`, "-retry-interval=500ms", ...args],
			inside,
		);
		agents.push(agent);
		agent.start();
		return agent;
	};
	afterAll(async () => {
		for (const each of agents) each.client.close();
		await Promise.all(agents.map((each) => each.end("SIGKILL")));
	});

	it("a server that waits for others, and an agent that knows no server", async () => {
		const alone = startOne("alone", `${network}.1`, ["-server", "-bootstrap-expect=3"]);
		// While no agent runs on this machine, disco doctor tries to open the ports that this one is about to need.
		await eventually("the first agent", () => alone.client.agent.members());
		const [waiting] = await finds(`${network}.1`, ["NO_LEADER"]);
		expect(waiting).toMatchObject({ Text: expect.stringContaining("waits for 3 servers, and 1 is here") });
		startOne("lost", `${network}.2`, []);
		const [lost] = await finds(`${network}.2`, ["NO_LEADER"]);
		expect(lost).toMatchObject({ Text: expect.stringContaining("knows no server") });
	});

	it("names that differ only in case", async () => {
		startOne("s1", `${network}.11`, ["-server", "-bootstrap"]);
		for (const [at, name] of ["Web", "web"].entries())
			startOne(name, `${network}.1${at + 2}`, [`-retry-join=${network}.11`]);
		const [fault] = await finds(`${network}.11`, ["NAME_DOUBLE"]);
		expect(fault).toMatchObject({
			Text: expect.stringMatching(new RegExp(`Web at ${network}.12:8301 and web at ${network}.13:8301`)),
		});
	});

	it("a second server with its own state", async () => {
		startOne("s1", `${network}.21`, ["-server", "-bootstrap"]);
		await finds(`${network}.21`, []);
		startOne("s2", `${network}.22`, ["-server", "-bootstrap"]);
		await finds(`${network}.22`, []);
		await outcome(process.execPath, [program, "join", `-http-addr=${network}.21:8500`, `${network}.22`]);
		await finds(`${network}.21`, ["SERVER_SEPARATE"]);
	});

	it("a member without the current gossip key", async () => {
		const key = randomBytes(32).toString("base64");
		const server = startOne("s1", `${network}.31`, ["-server", "-bootstrap", `-encrypt=${key}`]);
		await finds(`${network}.31`, []);
		const install = ["keyring", "-install", randomBytes(32).toString("base64"), `-http-addr=${network}.31:8500`];
		expect((await outcome(process.execPath, [program, ...install])).exitCode).toBe(0);
		// A new member would get a key that was installed moments before.
		await server.end("SIGKILL");
		server.start();
		await finds(`${network}.31`, []);
		startOne("c1", `${network}.32`, [`-encrypt=${key}`, `-retry-join=${network}.31`]);
		await finds(`${network}.31`, ["GOSSIP_KEYS_DIFFER"]);
	});

	it("that no other server may be stopped while one is lost", async () => {
		const hosts = [1, 2, 3].map((number) => `${network}.4${number}`);
		// The lost server keeps its vote, as in the first seconds after a failure.
		const keep = 'autopilot { cleanup_dead_servers = false server_stabilization_time = "0s" }';
		const join = hosts.map((host) => `-retry-join=${host}`);
		const [, second, third] = hosts.map((host, at) =>
			startOne(`s${at + 1}`, host, ["-server", "-bootstrap-expect=3", "-hcl", keep, ...join]),
		);
		await finds(`${network}.41`, []);
		await third?.end("SIGKILL");
		await finds(`${network}.41`, ["SERVER_FAILED", "NO_SPARE_SERVER"]);
		const refused = await outcome(process.execPath, [program, "leave", `-http-addr=${second?.host}:8500`]);
		expect(refused.exitCode).toBe(1);
		expect(refused.stderr).toMatch(/without s2 nothing could be written.*Start s3 again/);
		await finds(`${network}.41`, ["SERVER_FAILED", "NO_SPARE_SERVER"]);
	}, 90_000);

	it("a server whose clock is wrong", async () => {
		startOne("s1", `${network}.51`, ["-server", "-bootstrap"]);
		startOne("s2", `${network}.52`, ["-server", `-retry-join=${network}.51`, `-client=${network}.53`]);
		// Passes on the second server's answers with the time of a machine whose clock is a minute late.
		const late = createServer((request, response) => {
			fetch(`http://${network}.53:8500${request.url}`).then(async (answer) => {
				const date = new Date(Date.now() - 60_000).toUTCString();
				response.writeHead(answer.status, { Date: date }).end(Buffer.from(await answer.arrayBuffer()));
			}, response.destroy);
		}).listen(8500, `${network}.52`);
		await eventually("CLOCK_DIFFERS", async () => {
			const found = (await run("doctor", `${network}.51`)).json as readonly (Found & { readonly Text: string })[];
			return found.some(({ Code, Text }) => Code === "CLOCK_DIFFERS" && /s2 is (59s|1m0s) behind/.test(Text));
		});
		late.close();
	});
});
