import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually, outcome } from "../support/programs.ts";
import { freePort, program, startAgent, temporaryDir } from "./support.ts";

/** Each agent has its own address, so that all can use the default ports. */
const prefix = newNetwork();

/** Starts a client agent for this test and resolves when its HTTP API responds. */
async function startClientAgent(host: string, args: readonly string[]) {
	const dir = temporaryDir();
	const httpAddress = `${host}:8500`;
	const client = createClient({ address: httpAddress });
	const started = launchAgent([`-data-dir=${dir}`, ...args], { host, dir, client, until: "test" });
	await started.ready(`the agent at ${host}`, async () => (await client.agent.members()).length > 0);
	return { ...started, client, httpAddress };
}

describe("an agent whose port is in use ends with 1 and names the option", () => {
	const ports = [
		["gossip", "-serf-lan-port"],
		["HTTP", "-http-port"],
		["DNS", "-dns-port"],
	] as const;
	const serverPorts = [
		["gossip of all datacenters", "-serf-wan-port"],
		["RPC", "-server-port"],
	] as const;
	const server = ["-server", "-bootstrap"];

	it.each([
		...ports.map(([name, option]) => [`client, ${name}`, option, []] as const),
		...[...ports, ...serverPorts].map(([name, option]) => [`server, ${name}`, option, server] as const),
	])("%s", async (_, option, mode) => {
		const host = `${prefix}.1`;
		const port = await freePort(host);
		const stream = createServer().listen(port, host);
		await once(stream, "listening");

		const datagrams = createSocket("udp4").bind(port, host);
		await once(datagrams, "listening");
		const args = ["agent", `-data-dir=${temporaryDir()}`, `-bind=${host}`, `-client=${host}`, ...mode];
		const { exitCode, stderr } = await outcome(process.execPath, [program, ...args, `${option}=${port}`]);
		expect(exitCode).toBe(1);
		expect(stderr).toContain(`${host}:${port}`);
		expect(stderr).toContain(option);
		expect(stderr.trim().split("\n")).toHaveLength(1);

		stream.close();
		datagrams.close();
	});
});

it.each([
	["SIGTERM", [], 0],
	["SIGTERM", ["-compat"], 1],
	["SIGTERM", ["-hcl", "leave_on_terminate = true"], 0],
	["SIGINT", [], 1],
	["SIGINT", ["-hcl", "skip_leave_on_interrupt = false"], 0],
] as const)("a server ends on %s with %j with %i", async (signal, args, exitCode) => {
	const agent = await startAgent(`${prefix}.2`, { dir: temporaryDir(), args });
	agent.client.close();
	agent.child.kill(signal);
	expect(await agent.ended).toBe(exitCode);
});

it("-join continues to try until the other agent runs; members -wan and leave work on a client", async () => {
	const client = await startClientAgent(`${prefix}.4`, ["-node=c1", `-join=${prefix}.3`]);
	await eventually("the first attempt failed", () => client.output().includes("join failed, will retry"));
	const server = await startAgent(`${prefix}.3`);

	try {
		const statuses = async () =>
			Object.fromEntries((await server.client.agent.members()).map(({ Name, Status }) => [Name, Status]));
		await eventually("both are in one pool", async () => (await statuses())["c1"] === 1);
		const wan = await outcome(process.execPath, [program, "members", "-wan", `-http-addr=${client.httpAddress}`]);
		// As with Consul, only servers know the servers of all datacenters, and the exit code is 2 if there are no members.
		expect(wan).toMatchObject({ exitCode: 2, stdout: "" });
		await client.client.agent.leave();
		await eventually("the others see that it left", async () => (await statuses())["c1"] === 3);
		expect(await client.ended).toBe(0);
	} finally {
		await server.kill("SIGKILL");
	}
});

it("an agent whose name is in use ends with 1 and says what to do", async () => {
	const server = await startAgent(`${prefix}.5`, { dir: temporaryDir() });
	const join = `-retry-join=${prefix}.5`;
	await startClientAgent(`${prefix}.6`, ["-node=same", join]);

	try {
		await eventually("both are in one pool", async () => (await server.client.agent.members()).length === 2);
		const dir = temporaryDir();
		const second = launchAgent([`-data-dir=${dir}`, "-node=same", join], { host: `${prefix}.7`, dir, until: "test" });
		expect(await second.ended).toBe(1);
		expect(second.output()).toContain("another agent has the name same");
	} finally {
		await server.kill("SIGKILL");
	}
});
