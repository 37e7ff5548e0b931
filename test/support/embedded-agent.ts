import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { onTestFinished } from "vitest";
import { loadAgentConfig } from "../../agent/config/index.ts";
import { startAgent } from "../../agent/runtime/index.ts";
import { createClient } from "../../client/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { freePort } from "../agent/support.ts";

const host = "127.0.0.1";

/**
 * Responses that replace the agent's, by `METHOD /path`: a status, or a body for JSON. A function runs first, and
 * returns one of these, or undefined to let the agent respond.
 */
export type Replies = Record<string, unknown>;

interface AgentOptions {
	readonly hostName?: string;
	readonly args?: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
}

/**
 * Starts the agent `n1` inside this process, until the test ends. The tested code uses `address` or `client`, where
 * `replies` can describe states that would need a cluster. The test itself uses `direct`.
 */
export async function startEmbeddedAgent(
	replies: Replies = {},
	{ hostName = "n1", args = [], env = {} }: AgentOptions = {},
) {
	const port = await freePort(host);
	const ports = [
		`-http-port=${port}`,
		`-server-port=${await freePort(host)}`,
		`-serf-lan-port=${await freePort(host)}`,
	];
	const unused = ["-dns-port=-1", "-serf-wan-port=-1", "-grpc-port=-1"];
	const config = loadAgentConfig(["-dev", `-bind=${host}`, ...ports, ...unused, ...args], { hostName, env });
	if (config === undefined) throw new Error("unreachable: the arguments do not include -help");
	const agent = await startAgent(config, { logger: silentLogger });

	const writes: string[] = [];
	async function respond(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
		const { method, url: path = "", headers } = incoming;
		const name = `${method} ${decodeURIComponent(path.replace(/\?.*/, ""))}`;
		if (method !== "GET") writes.push(name);

		const planned = replies[name];
		const reply: unknown = typeof planned === "function" ? await planned() : planned;
		if (typeof reply === "number") return void response.writeHead(reply).end();
		if (reply !== undefined) return void response.setHeader("X-Consul-Index", 1).end(JSON.stringify(reply));

		const outgoing = request({ host, port, method, path, headers, agent: false }, (result) => {
			result.pipe(response.writeHead(result.statusCode ?? 500, result.headers));
		});
		incoming.pipe(outgoing).on("error", (error) => response.destroy(error));
		response.on("close", () => outgoing.destroy());
	}

	const front = createServer((incoming, response) => void respond(incoming, response)).listen(0, host);
	await once(front, "listening");
	const address = `${host}:${(front.address() as AddressInfo).port}`;
	const client = createClient({ address });
	const direct = createClient({ address: `${host}:${port}` });

	onTestFinished(async () => {
		client.close();
		direct.close();
		front.close().closeAllConnections();
		await agent.close();
	});

	/** Runs an action once, just before the agent gets this request. */
	function before(name: string, action: () => Promise<unknown>): void {
		replies[name] = async () => {
			replies[name] = undefined;
			await action();
		};
	}

	return { agent, address, client, direct, replies, writes, before };
}
