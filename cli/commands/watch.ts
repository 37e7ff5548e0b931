import { followWatch, parseWatch, readWatched, runHandlerCommand } from "../../agent/watch/index.ts";
import type { ReadOptions } from "../../client/index.ts";
import { type Encodable, encodeJson } from "../../lib/json/index.ts";
import { hideUrlSecrets } from "../../lib/net/url-secrets.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { simpleCommand } from "../command.ts";
import { clientFlags, serverFlags, withClient } from "../input/client-flags.ts";
import { catchFatalSignals } from "../signals.ts";
import { describeWatchedList } from "./watched-list.ts";

export const watch = simpleCommand({
	usage: "[options] [COMMAND ...]",
	about: `Print keys, services, nodes, checks or events as JSON, or run a command for the first result and each new one until Ctrl-C. The command receives the
result on standard input and the index in CONSUL_INDEX. If the command fails, the watch exits with code 1.`,
	examples: [
		"disco watch -type checks -service api /usr/local/bin/check.sh",
		"disco watch -type key -key app/version 'cat; echo'",
	],
	flags: {
		filter: {
			kind: "string",
			usage: "Expression that selects services, nodes or checks",
			placeholder: "expression",
		},
		key: { kind: "string", usage: "Key to watch (with -type key)" },
		name: { kind: "string", usage: "Watch only events with this name (with -type event)" },
		passingonly: { kind: "bool", usage: "Watch only instances whose checks all pass (with -type service)" },
		prefix: { kind: "string", usage: "Prefix of the keys to watch (with -type keyprefix)" },
		service: { kind: "string", usage: "Service to watch (with -type service or checks)" },
		shell: { kind: "bool", usage: "Run the command with a shell (default: true)" },
		state: { kind: "string", usage: "State of the checks to watch (with -type checks)" },
		tag: { kind: "list", usage: "Watch only instances with this tag (with -type service); can be repeated" },
		type: {
			kind: "string",
			usage: "What to watch: key, keyprefix, services, nodes, service, checks or event",
		},
		...serverFlags,
		...clientFlags,
	},
	literal: "command",
	async run({ values, rest }, io) {
		const definition = parseWatch({ ...values, tags: values.tag, passingOnly: values.passingonly });
		const list = describeWatchedList(definition);

		return withClient(values, io, async (client, read, hidden) => {
			// Without a command, print the current result once.
			if (rest.length === 0) {
				const result = await readWatched(client, definition, read);
				if (list !== undefined && list.firstEntryName(result.value) === undefined)
					await hidden.refuse(result, ...list.permissions);
				io.stdout(`${hideUrlSecrets(encodeJson(result.value as Encodable, true))}\n`);
				return 0;
			}

			const readUnchecked = (options: ReadOptions) => readWatched(client, definition, options);
			// A watch of all events waits for those that the token may see.
			const readOnce = (options: ReadOptions) =>
				list === undefined || (definition.type === "event" && definition.name === "")
					? readUnchecked(options)
					: hidden.checkedRead("watch", list.requirements, options, readUnchecked, list.firstEntryName);

			const signals = catchFatalSignals();
			try {
				await followWatch({
					client,
					definition,
					read,
					readOnce,
					clock: nodeClock,
					random: nodeRandom,
					signal: signals.signal,
					handle: ({ json, index }, signal) =>
						runHandlerCommand({
							command: { words: rest, shell: values.shell !== false },
							env: io.env,
							json,
							index,
							signal,
						}),
					// An error before the first response is probably the user's mistake, so stop. Later errors are treated as
					// temporary.
					onError: ({ error, retryInMs }, hasSucceeded) => {
						if (!hasSucceeded) return "stop";
						io.stderr(`${error.message}; retrying in ${Math.ceil(retryInMs / 1000)} s\n`);
						return "retry";
					},
				});
			} finally {
				signals.release();
			}
			return 0;
		});
	},
});
