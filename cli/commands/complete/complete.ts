import type { Command, CommandEntry, CommandIo } from "../../command.ts";
import { ifUnanswered } from "../unanswered.ts";
import { replacements, splitLine } from "./bash-line.ts";
import { candidates, type LookUp } from "./candidates.ts";

/** The shell does not react while it waits for the agent. */
const limit = { timeoutMs: 500, consistency: "stale" } as const;

/**
 * Makes the command that prints what the last word may become, one result on each line. The scripts run it as `complete -names -- WORDS`,
 * or as `complete -bash` with the line in the environment. Without either option it prints no names of services and keys, because the bash
 * script of disco 0.2.0 would evaluate them.
 */
export function completeFor(commands: Readonly<Record<string, CommandEntry>>): Command {
	const complete = async ([mode, ...rest]: readonly string[], io: CommandIo) => {
		if (mode === "-names") return candidates(rest.slice(1), commands, agentNames(io));
		if (mode !== "-bash") return candidates(mode === "--" ? rest : [mode ?? "", ...rest], commands, async () => []);
		const { DISCO_LINE: line = "", DISCO_WORD: word = "" } = io.env;
		return replacements(await candidates(splitLine(line).words.slice(1), commands, agentNames(io)), line, word);
	};
	return {
		async run(args, io) {
			io.stdout((await complete(args, io)).map((each) => `${each}\n`).join(""));
			return 0;
		},
	};
}

/** Asks the agent that the command itself would ask. A failure means no names, because a message would garble the line. */
function agentNames(io: CommandIo): LookUp {
	return async (kind, begun, options) => {
		const { withClient } = await import("../../input/client-flags.ts");
		return withClient(options, io, async ({ agent, catalog, kv }): Promise<readonly string[]> => {
			if (kind === "key") return (await kv.keys(begun, { ...limit, separator: "/" })).value;
			if (kind === "service") return Object.keys((await catalog.services(limit)).value);
			// This agent does not know the IDs of another node.
			return options["node"] === undefined ? Object.keys(await agent.services({ timeoutMs: limit.timeoutMs })) : [];
		}).catch(ifUnanswered([]));
	};
}
