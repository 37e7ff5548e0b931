import { DiscoError } from "../../lib/errors.ts";
import { logLevels, parseLogLevel } from "../../lib/log/index.ts";
import { simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";

export const logLevel = simpleCommand({
	usage: "[options] [LEVEL] [MODULE=LEVEL...]",
	about: `Print or change the agent's log levels. Changes last until the next reload. MODULE is a name from the log, such as
agent.raft, and includes the modules below it. MODULE= removes the module's own level.`,
	examples: [
		"disco log-level",
		"disco log-level debug",
		"disco log-level warn agent.http=debug",
		"disco log-level agent.http=",
	],
	flags: clientFlags,
	async run({ values, rest }, io) {
		const { general, modules } = parseLevels(rest);
		const { Level, Modules } = await withClient(values, io, ({ agent }) =>
			rest.length === 0 ? agent.logLevels() : agent.setLogLevels({ Level: general, Modules: modules }),
		);
		io.stdout([Level, ...Object.entries(Modules).map(([name, level]) => `${name}=${level}`), ""].join("\n"));
		return 0;
	},
});

/**
 * Parses arguments such as `debug`, which sets the general level, and `agent.http=debug`, which sets a module's level.
 */
function parseLevels(words: readonly string[]): {
	readonly general: string;
	readonly modules: Readonly<Record<string, string>>;
} {
	let general = "";
	const modules: Record<string, string> = Object.create(null);

	for (const word of words) {
		const [, name, level = ""] = /^([^=]+)=(.*)$/.exec(word) ?? [undefined, undefined, word];
		const clearsModule = name !== undefined && level === "";
		if (parseLogLevel(level) === undefined && !clearsModule)
			throw new DiscoError(
				"ARGUMENT_INVALID",
				`invalid log level "${level}"; expected one of ${logLevels.join(", ")}, or MODULE=LEVEL`,
			);

		if (name === undefined) general = level;
		else modules[name] = level;
	}

	return { general, modules };
}
