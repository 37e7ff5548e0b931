import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { type Client, createClient } from "../../client/index.ts";
import { background, eventually } from "./programs.ts";

/** An agent in development mode: ours or the real Consul. */
export interface DevAgent {
	/** `host:port` of its HTTP API. */
	readonly address: string;
	readonly client: Client;
	stop(): Promise<void>;
}

// Consul would ask its makers for a newer version.
process.env["CHECKPOINT_DISABLE"] = "1";

const searchPath = (process.env["PATH"] ?? "").split(delimiter);

/** Returns whether a program is on the PATH or in /usr/sbin. */
export const installed = (program: string) =>
	[...searchPath, "/usr/sbin"].some((folder) => existsSync(join(folder, program)));

/** Returns the real Consul on the PATH or in the folder of scripts/test-tools.sh; undefined if it is missing. */
export function consulProgram(): string | undefined {
	const tools = join(process.env["DISCO_TOOLS"] ?? join(homedir(), ".cache/disco-tools"), "bin");
	return [...searchPath, tools].map((folder) => join(folder, "consul")).find((file) => existsSync(file));
}

/** Starts an agent on the loopback address `host`; `words` are its program and arguments. Resolves when it has a leader. */
export async function startDevAgent(
	words: readonly [string, ...string[]],
	host: string,
	args: readonly string[] = [],
): Promise<DevAgent> {
	const [program, ...before] = words;
	const line = [...before, "agent", "-dev", "-bind", host, "-client", host, "-log-level=warn", ...args];
	const agent = background(program, line);
	const client = createClient({ address: `${host}:8500` });
	await eventually("a leader", async () => {
		// Another program on this address would answer instead.
		if (agent.child.exitCode !== null) throw new Error(`the agent ended: ${agent.output()}`);
		return (await client.status.leader()) !== "";
	});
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
 * Returns a function that starts Consul at an address of its own, because test files run at the same time; undefined if Consul
 * is not installed.
 */
export function consulAt(host: string): (() => Promise<DevAgent>) | undefined {
	const program = consulProgram();
	return program === undefined ? undefined : () => startDevAgent([program], host);
}

/** The command of our built program. */
export const discoWords = [process.execPath, "dist/disco.js"] as const;

/** Returns the options for `DISCO_TEST_FRONT_THREADS`, with which the long suite repeats the comparisons with Consul. */
export function frontThreadOptions(): readonly string[] {
	const count = process.env["DISCO_TEST_FRONT_THREADS"];
	return count === undefined ? [] : ["-hcl", `performance { front_threads = ${count} }`];
}
