import type { Client } from "../../../client/index.ts";
import { fallbackOnFailure } from "../../../lib/async/fallback-on-failure.ts";
import type { Command, CommandEntry, CommandIo } from "../../command.ts";
import { bashReplacements, splitLine } from "./bash-line.ts";
import { findCompletions, type NameLookup } from "./candidates.ts";

/** The timeout is short because the shell is unresponsive while it waits for the agent. */
const readOptions = { timeoutMs: 500, consistency: "stale" } as const;

/**
 * Creates the hidden `complete` command, which prints the completions of the last word, one per line. The zsh and fish
 * scripts run it as `complete -names -- WORDS`, and the bash script as `complete -bash` with the line in the
 * environment.
 */
export function createCompleteCommand(commands: Readonly<Record<string, CommandEntry>>): Command {
	const complete = async ([mode, ...rest]: readonly string[], io: CommandIo) => {
		if (mode === "-names") return findCompletions(rest.slice(1), commands, createNameLookup(io));
		if (mode !== "-bash") return [];

		const { DISCO_LINE: line = "", DISCO_WORD: word = "" } = io.env;
		const completions = await findCompletions(splitLine(line).words.slice(1), commands, createNameLookup(io));
		return bashReplacements(completions, line, word);
	};

	return {
		async run(args, io) {
			io.stdout((await complete(args, io)).map((each) => `${each}\n`).join(""));
			return 0;
		},
	};
}

/**
 * Returns a function that looks up names on the agent that the command being typed would use. After a failure it
 * returns no names, because an error message would garble the user's command line.
 */
function createNameLookup(io: CommandIo): NameLookup {
	return async (kind, partialWord, options) => {
		const { withClient } = await import("../../input/client-flags.ts");
		const lookUp = async ({ agent, catalog, kv }: Client): Promise<readonly string[]> => {
			if (kind === "key") return (await kv.keys(partialWord, { ...readOptions, separator: "/" })).value;
			if (kind === "service") return Object.keys((await catalog.services(readOptions)).value);

			// With -node, the command refers to another node's services, whose IDs this agent does not know.
			return options["node"] === undefined
				? Object.keys(await agent.services({ timeoutMs: readOptions.timeoutMs }))
				: [];
		};

		return withClient(options, io, lookUp, { startWaitMs: 0 }).catch(fallbackOnFailure([]));
	};
}
