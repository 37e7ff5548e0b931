import type { Command, CommandEntry, CommandIo } from "../../command.ts";
import { fallbackOnFailure } from "../fallback-on-failure.ts";
import { bashReplacements, splitLine } from "./bash-line.ts";
import { findCompletions, type LookUp } from "./candidates.ts";

/** The timeout is short because the shell is unresponsive while it waits for the agent. */
const readOptions = { timeoutMs: 500, consistency: "stale" } as const;

/**
 * Creates the command that prints the completions of the last word, one per line. The scripts run it as
 * `complete -names -- WORDS`, or as `complete -bash` with the line in the environment. Without either option it omits
 * the names of services and keys, because the bash script of disco 0.2.0 would evaluate them.
 */
export function completeFor(commands: Readonly<Record<string, CommandEntry>>): Command {
	const complete = async ([mode, ...rest]: readonly string[], io: CommandIo) => {
		if (mode === "-names") return findCompletions(rest.slice(1), commands, agentNames(io));
		if (mode !== "-bash")
			return findCompletions(mode === "--" ? rest : [mode ?? "", ...rest], commands, async () => []);

		const { DISCO_LINE: line = "", DISCO_WORD: word = "" } = io.env;
		return bashReplacements(
			await findCompletions(splitLine(line).words.slice(1), commands, agentNames(io)),
			line,
			word,
		);
	};

	return {
		async run(args, io) {
			io.stdout((await complete(args, io)).map((each) => `${each}\n`).join(""));
			return 0;
		},
	};
}

/**
 * Looks up names on the agent that the command itself would use. A failure yields no names, because an error message
 * would garble the line.
 */
function agentNames(io: CommandIo): LookUp {
	return async (kind, begun, options) => {
		const { withClient } = await import("../../input/client-flags.ts");
		return withClient(options, io, async ({ agent, catalog, kv }): Promise<readonly string[]> => {
			if (kind === "key") return (await kv.keys(begun, { ...readOptions, separator: "/" })).value;
			if (kind === "service") return Object.keys((await catalog.services(readOptions)).value);
			// This agent does not know the IDs of another node.
			return options["node"] === undefined
				? Object.keys(await agent.services({ timeoutMs: readOptions.timeoutMs }))
				: [];
		}).catch(fallbackOnFailure([]));
	};
}
