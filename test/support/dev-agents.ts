import { type Client, createClient } from "../../client/index.ts";
import { launchAgent } from "./agent-process.ts";
import { programPath } from "./tools.ts";

/** An agent in development mode: ours or the real Consul. */
export interface DevAgent {
	/** `host:port` of its HTTP API. */
	readonly address: string;
	readonly client: Client;
	stop(): Promise<void>;
}

/** Returns the path of the real Consul. */
export const consulProgram = () => programPath("consul");

/**
 * Starts an agent on the loopback address `host`; `words` are its program and arguments. Resolves when it is ready for
 * requests.
 */
export async function startDevAgent(
	words: readonly [string, ...string[]],
	host: string,
	args: readonly string[] = [],
): Promise<DevAgent> {
	const client = createClient({ address: `${host}:8500` });
	const agent = launchAgent(["-dev", "-log-level=warn", ...args], { words, host, client });
	await agent.ready("a leader", async () => (await client.status.leader()) !== "");
	if (words[0] !== process.execPath) await agent.ready("the leader's first writes", () => isSetUp(client));

	return {
		address: `${host}:8500`,
		client,
		async stop() {
			client.close();
			await agent.stop("SIGKILL");
		},
	};
}

/**
 * Returns whether the agent has finished its setup. Consul reports a leader before the leader has created the first
 * tokens, which a consistent read waits for, and before it has registered the node, which sessions need. An agent that
 * denies by default hides the node.
 */
async function isSetUp(client: Client): Promise<boolean> {
	const { body, headers } = await client.call({ path: "/v1/health/service/consul", query: { consistent: true } });
	return body.includes("serfHealth") || headers["x-consul-default-acl-policy"] === "deny";
}

/** Returns a function that starts the real Consul at an address. */
export function consulAt(host: string): () => Promise<DevAgent> {
	return () => startDevAgent([consulProgram()], host);
}

/** The command that runs our built program. */
export const discoWords = [process.execPath, "dist/disco.js"] as const;
