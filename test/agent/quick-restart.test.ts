import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually, outcome, whileRunning } from "../support/programs.ts";
import { freePort, program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const [oldAddress, newAddress] = ["192.0.2.2", "192.0.2.3"];

/** Registers a container as a registrator does. */
const confirm = ({ client }: TestAgent, address: string) =>
	client.agent.registerService({ Name: "shop", Address: address, Port: 80, Meta: { disco_container: "n1:shop" } });

async function listPassing(client: Client, name: string): Promise<string[]> {
	const { value } = await client.health.service(name, { passing: true });
	return value.map(({ Service }) => Service.Address);
}

/** Starts a server, and returns it with a function that restarts it. */
async function startServer(host: string, args: readonly string[] = []) {
	const dir = temporaryDir();
	let agent = await startAgent(host, { dir, args });
	onTestFinished(() => agent.kill("SIGKILL"));

	const restart = async () => {
		await agent.kill("SIGTERM");
		agent = await startAgent(host, { dir, args });
		return agent;
	};
	return { first: agent, restart };
}

it.each([oldAddress, newAddress])(
	"every kind of query waits until the container is confirmed at %s",
	async (address) => {
		const [host, otherHost] = [newHost(), newHost()];
		const { first, restart } = await startServer(host);
		await confirm(first, oldAddress);
		await first.client.call({ method: "POST", path: "/v1/query", json: { Name: "q", Service: { Service: "shop" } } });

		const dir = temporaryDir();
		const otherClient = createClient({ address: `${otherHost}:8500` });
		const otherArgs = ["-node=n2", `-data-dir=${dir}`, `-join=${host}`];
		const other = launchAgent(otherArgs, { host: otherHost, dir, client: otherClient, until: "test" });
		await whileRunning([other], "the client agent has a server", () => listPassing(otherClient, "shop"));

		const second = await restart();
		await whileRunning([other], "the client agent has reconnected", () => otherClient.catalog.services());
		const dns = new Resolver({ timeout: 20_000 });
		dns.setServers([`${host}:${second.dnsPort}`]);
		const results = Promise.all([
			listPassing(second.client, "shop"),
			listPassing(otherClient, "shop"),
			dns.resolve4("shop.service.consul"),
			dns.resolve4("q.query.consul"),
		]);

		// These requests take the same paths as the queries, which have therefore arrived before the confirmation.
		await Promise.all([otherClient.catalog.services(), dns.resolve4("n1.node.consul")]);
		expect(Object.keys(await second.client.agent.checks())).toEqual(["_unconfirmed:shop"]);
		await confirm(second, address);
		expect(await results).toEqual([[address], [address], [address], [address]]);
	},
);

it("leaves out a container that no registrator confirms", async () => {
	const { first, restart } = await startServer(newHost());
	await confirm(first, oldAddress);

	const second = await restart();
	expect(await listPassing(second.client, "shop")).toEqual([]);
	await eventually("the agent logs why", () => second.output().includes("is the registrator running?"));
});

it.each([
	[[], ["", ""]],
	[["-compat"], []],
])("with %j, checks that cannot finish leave these instances passing: %j", async (args, expected) => {
	const host = newHost();
	const port = await freePort(host);
	let isHanging = false;
	const application = createServer((socket) => {
		// The agent resets its connections when it is killed.
		socket.on("error", () => socket.destroy());
		if (!isHanging) socket.once("data", () => socket.end("HTTP/1.0 200 OK\r\n\r\n"));
	});
	await once(application.listen(port, host), "listening");
	onTestFinished(() => void application.close());

	const url = `http://${host}:${port}/`;
	const configured = `service { name = "web" id = "file" check { http = "${url}" interval = "1s" timeout = "1m" } }`;
	const { first, restart } = await startServer(host, [...args, "-hcl", configured]);
	await first.client.agent.registerService({ Name: "web", Check: { HTTP: url, Interval: "1s", Timeout: "1m" } });
	await eventually("both pass", async () => (await listPassing(first.client, "web")).length === 2);

	isHanging = true;
	const second = await restart();
	expect(await listPassing(second.client, "web")).toEqual(expected);
});

it("a command reports an agent that never opens its port", async () => {
	const host = newHost();
	const { exitCode, stderr } = await outcome(process.execPath, [program, "members", `-http-addr=${host}:8500`]);
	expect([exitCode, stderr]).toEqual([1, expect.stringContaining("connection refused")]);
});
