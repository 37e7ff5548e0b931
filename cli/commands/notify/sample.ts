import { hostname } from "node:os";
import { DiscoError } from "../../../lib/errors.ts";
import { parseReceivers } from "../../../status/notifications/receivers.ts";
import { sendSample } from "../../../status/notifications/send.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";

export const notifyTest = simpleCommand({
	usage: "[options]",
	about: `Send a sample message to each URL in DISCO_NOTIFY. If that variable is not set, the agent sends the message to its own DISCO_NOTIFY URLs instead; this requires agent:write.
The exit code is 1 if a receiver did not accept the message.`,
	examples: ["disco notify test", "DISCO_NOTIFY=https://ntfy.example.com/TOPIC disco notify test"],
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const receivers = parseReceivers(io.env["DISCO_NOTIFY"]);
		const results = await (receivers.length > 0
			? sendSample(receivers, hostname(), { variables: io.env, signal: new AbortController().signal })
			: withClient(values, io, (client) => client.agent.notifyTest()));

		if (results.length === 0)
			throw new DiscoError(
				"NOTIFY_OFF",
				"notifications are not configured on the agent; start it with the variable DISCO_NOTIFY=URL",
			);

		for (const { Receiver, Error: reason } of results) {
			if (reason === "") io.stdout(`Sent a sample to ${Receiver}\n`);
			else io.stderr(`Error: failed to send a sample to ${Receiver}: ${reason}\n`);
		}
		return results.every((result) => result.Error === "") ? 0 : 1;
	},
});
