import { HttpStatusError } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { logLevels, parseLogLevel } from "../../lib/log/index.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { catchStopSignals } from "../signals.ts";

export const monitor = simpleCommand({
	usage: "[options]",
	about:
		"Print the agent's log as it is written, until Ctrl-C. The level may be more verbose than the agent's own log level.",
	examples: ["disco monitor -log-level debug"],
	flags: {
		"log-json": { kind: "bool", usage: "Print each line as a JSON object" },
		"log-level": {
			kind: "string",
			usage: "Lowest level to print: trace, debug, info, warn or error (default: info)",
			placeholder: "level",
		},
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const levelText = values["log-level"] ?? "info";
		const level = parseLogLevel(levelText);
		if (level === undefined) {
			throw new DiscoError(
				"FLAG_VALUE_INVALID",
				`option -log-level: invalid value "${levelText}"; expected one of ${logLevels.join(", ")}`,
			);
		}

		const path = "/v1/agent/monitor";
		return withClient(values, io, async (client) => {
			const signals = catchStopSignals();
			try {
				const query = { loglevel: level, logjson: values["log-json"] };
				const response = await client.stream({ path, query, signal: signals.signal });

				for await (const chunk of response.body) {
					// For an error status, the body is the error message.
					if (response.status !== 200) {
						response.cancel();
						const summary = `the agent at ${client.address} returned ${response.status} for GET ${path}`;
						throw new HttpStatusError(response.status, chunk.toString("utf8"), summary);
					}
					io.stdout(chunk);
				}
			} catch (error) {
				if (!signals.signal.aborted) throw error;
			} finally {
				signals.release();
			}

			// The stream normally ends because of Ctrl-C. Otherwise, the agent has closed it.
			if (!signals.signal.aborted) io.stderr("The agent closed the connection; it has probably stopped\n");
			return 0;
		});
	},
});
