import { afterAll, beforeAll, expect, it } from "vitest";
import { temporaryDir } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent, program } from "../support/agent-process.ts";
import { eventually, outcome } from "../support/programs.ts";
import { previousBuild, releases } from "./previous-build.ts";
import { SeparateNetworks } from "./separate-networks.ts";

// Tests a server that is started with `-bootstrap` and no address, next to a second machine.

let networks: SeparateNetworks;
beforeAll(async () => {
	networks = await SeparateNetworks.create(2);
});
afterAll(() => networks.close());

const address = (machine: number) => `${networks.prefix}.${machine}`;

function on(machine: number, ...words: readonly string[]) {
	const [command = "", ...inside] = networks.inside(machine);
	return outcome(command, [...inside, ...words]);
}

const disco = (machine: number, ...words: readonly string[]) => on(machine, process.execPath, program, ...words);

async function start(machine: number, dir: string, args: readonly string[], build = program) {
	const options = { inside: networks.inside(machine), words: [process.execPath, build], dir, until: "test" } as const;
	const agent = launchAgent([`-node=m${machine}`, `-data-dir=${dir}`, ...args], options);
	await agent.ready("the agent", async () => (await disco(machine, "members")).exitCode === 0);
	return agent;
}

const first = ["-server", "-bootstrap"];
const joining = () => [`-retry-join=${address(1)}`, "-retry-interval=200ms"];
const readsPassword = async () => (await disco(2, "kv", "get", "password")).stdout === "secret\n";

it("works alone on loopback, and accepts another machine only with -bind", async () => {
	const dir = temporaryDir();
	const server = await start(1, dir, first);
	await eventually("a write", async () => (await disco(1, "kv", "put", "password", "secret")).exitCode === 0);

	const sockets = (await on(1, "ss", "-Hlntu")).stdout.match(/\S+:830[0-2]\b/g) ?? [];
	expect(new Set(sockets)).toEqual(new Set([8300, 8301, 8302].map((port) => `127.0.0.1:${port}`)));
	// Services without an address of their own are found at the node's.
	await eventually("the node", async () => (await disco(1, "catalog", "nodes")).stdout.includes(address(1)));
	expect(await disco(1, "reachability", "-timeout=500ms")).toMatchObject({ exitCode: 0 });
	// `disco migrate` reads this.
	expect((await disco(1, "info")).stdout).toContain("refuses_agents = true");

	const client = await start(2, temporaryDir(), joining());
	await eventually("the advice in the log", () => client.output().includes("-bind=ADDRESS"));
	for (const machine of [1, 2])
		expect(await disco(machine, "join", address(3 - machine))).toMatchObject({
			exitCode: 1,
			stderr: expect.stringContaining("-bind=ADDRESS"),
		});

	await server.stop();
	await start(1, dir, [...first, `-bind=${address(1)}`]);
	await eventually("the client reads the key", readsPassword);
	expect((await disco(1, "info")).stdout).not.toContain("refuses_agents");
}, 60_000);

it("tells an agent on its own machine that the join is refused", async () => {
	await start(1, temporaryDir(), first);
	const host = newHost();
	const args = ["-node=near", `-data-dir=${temporaryDir()}`, `-bind=${host}`, `-client=${host}`];
	const near = launchAgent(args, { inside: networks.inside(1), dir: temporaryDir(), until: "test" });
	const atNear = `-http-addr=${host}:8500`;
	await near.ready("the client", async () => (await disco(1, "members", atNear)).exitCode === 0);

	const refusal = { exitCode: 1, stderr: expect.stringContaining("-bind=ADDRESS") };
	expect(await disco(1, "join", atNear, "127.0.0.1")).toMatchObject(refusal);
}, 60_000);

it("keeps the client that it had with 0.9.0, although that has left for its own upgrade", async () => {
	const [serverDir, clientDir, build] = [temporaryDir(), temporaryDir(), await previousBuild(releases["0.9.0"])];
	const server = await start(1, serverDir, first, build);
	const client = await start(2, clientDir, joining(), build);
	await eventually("a write", async () => (await disco(2, "kv", "put", "password", "secret")).exitCode === 0);
	await client.stop();
	await server.stop();

	await start(1, serverDir, first);
	await start(2, clientDir, joining());
	await eventually("the client reads the key", readsPassword);
}, 180_000);
