import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { ClusterAgent, startCluster, type TestCluster } from "./cluster.ts";
import { PatientWriters } from "./patient-writers.ts";

const network = newNetwork();

const home = temporaryDir();
const dir = temporaryDir();
let token = "";
const environment = (host: string) => ({
	...{ HOME: home, XDG_CONFIG_HOME: "", CONSUL_HTTP_ADDR: `${host}:8500` },
	...(token === "" ? {} : { CONSUL_HTTP_TOKEN: token }),
});
const run = (host: string, ...words: readonly string[]) =>
	outcome(process.execPath, [program, "cluster", ...words], { env: environment(host) });
const disco = (host: string, ...words: readonly string[]) =>
	succeed(process.execPath, [program, "cluster", ...words], { env: environment(host) });

describe("the way of an open cluster to a secure one", () => {
	let cluster: TestCluster;
	/** A node whose name is not valid in an identity. */
	let other: ClusterAgent;
	let writers: PatientWriters;
	const secure = async (...words: readonly string[]) => disco((await cluster.leader()).host, "secure", ...words);

	beforeAll(async () => {
		cluster = await startCluster(network, { dir });
		const words = [`-data-dir=${join(dir, "other")}`, `-retry-join=${network}.1`, "-retry-interval=500ms"];
		other = new ClusterAgent("Web1.Example", `${network}.5`, words);
		other.start();
		await eventually("the other agent", () => other.client.kv.keys(""));
		writers = new PatientWriters("app/", cluster.clientAgent.client, 4, 5);
	});
	afterAll(async () => {
		await other?.end("SIGKILL");
		await cluster?.close();
		rmSync(home, { recursive: true, force: true });
	});

	async function admit(kind: "server" | "client", agents: readonly ClusterAgent[]) {
		const { host } = await cluster.leader();
		const [, , , joinToken = ""] = (await disco(host, "token", "create", `-uses=${agents.length}`, kind))
			.trim()
			.split(" ");
		for (const each of agents) await disco(each.host, "join", joinToken, `-client=${each.host}`, `-bind=${each.host}`);
	}

	it("keeps agents out that are not part of the cluster, and keeps join tokens from strangers", async () => {
		const leader = await cluster.leader();
		await secure();
		token = JSON.parse(readFileSync(join(home, ".config", "disco", "profile.json"), "utf8")).token;
		const stranger = createClient({ address: `${leader.host}:8500` });
		await expect(stranger.membership.createJoinToken({ Kind: "server" })).rejects.toMatchObject({ status: 403 });
		stranger.close();
		const wrong = await run(other.host, "join", "disco-join-1-AAAA", `-client=${other.host}`, `-bind=${other.host}`);
		expect(wrong.stderr).toContain("not a valid join token");
	});

	it("lets a server lead that has the key, and names who is not ready", async () => {
		const first = await cluster.leader();
		await succeed(process.execPath, [program, "operator", "raft", "transfer-leader"], { env: environment(first.host) });
		await eventually("the first server leads again", async () => (await cluster.leader()) === first);
		await admit(
			"server",
			cluster.servers.filter((each) => each !== first),
		);
		expect(await secure("-next")).toContain("Web1.Example");
		await admit("client", [cluster.clientAgent, other]);
	});

	it("goes forward and back", async () => {
		for (const stage of ["used", "required", "counted"]) expect(await secure("-next")).toContain(`, ${stage}:`);
		for (const stage of ["required", "used", "joined"]) expect(await secure("-back")).toContain(`, ${stage}:`);
		expect(await secure("-next")).toContain(", used:");
	});

	it("waits for an agent that is off, and lets it return in another stage", async () => {
		await other.end("SIGKILL");
		await eventually("it has failed", async () => (await secure()).includes("it is not reachable"));
		expect((await run((await cluster.leader()).host, "secure", "-next")).stderr).toContain("Web1.Example");
		expect(await secure("-next", "-force")).toContain(", required:");
		other.start();
		await eventually("it is back", () => other.client.kv.put("app/back", "1"), 90_000);
	});

	it("keeps the stage of a server that restarts", async () => {
		const [server] = cluster.servers;
		await server?.end("SIGTERM");
		server?.start();
		await eventually("all are ready", async () => (await secure()).includes("All agents are ready"), 60_000);
		await writers.stop();
		expect(await secure("-next")).toContain(", counted:");
		expect(await secure("-next", "-force")).toContain(", enforced:");
		await expect(other.client.kv.put("app/a", "1")).rejects.toMatchObject({ status: 403 });
	});
});
