import { expect } from "vitest";
import { type Replies, startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { runCommandLine } from "../command-line.ts";

/** Starts an agent, and returns it with a function that runs commands. `~` stands for an empty home directory. */
export async function openTerminal(replies: Replies = {}) {
	const home = scratchDir();
	const agent = await startEmbeddedAgent(replies);
	const env: Record<string, string> = { HOME: home.path(), CONSUL_HTTP_ADDR: agent.address };

	async function disco(line: string, input = "") {
		let output = "";
		const print = (text: string | Uint8Array) => {
			output += Buffer.from(text).toString();
		};
		const args = line.split(" ").map((word) => word.replace("~", home.path()));
		const code = await runCommandLine(args, {
			stdout: print,
			stderr: print,
			stdin: async () => Buffer.from(input),
			env,
		});
		return { code, output };
	}

	return { ...agent, home, env, disco };
}

export const success = { code: 0, output: expect.any(String) };

export const refusal = (reason: string) => ({ code: 1, output: expect.stringContaining(reason) });
