import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { program, temporaryDir } from "../agent/support.ts";
import { type AgentProcess, launchAgent } from "../support/agent-process.ts";
import { succeed } from "../support/programs.ts";

/**
 * Returns functions that run `disco cluster init`, `join` and `recover` on named machines. The machines share a home
 * directory, which contains their data directories. `moreEnv` overrides variables for all their programs.
 */
export function secureMachines<Name extends string>(
	hosts: Readonly<Record<Name | "s1", string>>,
	moreEnv: () => Readonly<Record<string, string>> = () => ({}),
) {
	const dir = temporaryDir();
	const running = new Map<Name, AgentProcess>();

	const env = (name: Name | "s1" = "s1") => ({
		...{ HOME: dir, CONSUL_HTTP_ADDR: `${hosts[name]}:8500`, XDG_CONFIG_HOME: "", XDG_DATA_HOME: "" },
		...moreEnv(),
	});
	const optionsOf = (name: Name) => [
		...[`-node=${name}`, `-bind=${hosts[name]}`, `-client=${hosts[name]}`],
		...[`-data-dir=${join(dir, name)}`, "-log-level=warn"],
	];

	return {
		dir,
		running,
		env,
		/** Runs a command against `s1`. */
		disco: (...words: readonly string[]) => succeed(process.execPath, [program, ...words], { env: env() }),
		/** Returns Node's arguments for `disco cluster WORDS` on a machine. */
		line: (name: Name, ...words: readonly string[]) => [program, "cluster", ...words, ...optionsOf(name)],
		start: (name: Name, ...words: readonly string[]) => {
			running.set(name, launchAgent(optionsOf(name), { command: ["cluster", ...words], env: env(name), dir }));
		},
		stop: async (...names: readonly Name[]) => {
			await Promise.all(names.map(async (name) => running.get(name)?.stop("SIGKILL")));
		},
		/** Creates a join token on an agent. */
		joinToken: async (at: Name, ...kind: readonly string[]) => {
			const args = [program, "cluster", "token", "create", ...kind];
			const [, , , token = ""] = (await succeed(process.execPath, args, { env: env(at) })).trim().split(" ");
			return token;
		},
		/** Reads the profile that `disco cluster init` saves, with the management token. */
		readProfile: async (): Promise<{ readonly address: string; readonly token: string }> =>
			JSON.parse(await readFile(join(dir, ".config", "disco", "profile.json"), "utf8")),
	};
}
