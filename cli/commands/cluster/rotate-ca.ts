import type { Client, ClusterAuthority } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { prepareProfileCaUpdate } from "../profile.ts";
import { formatCaProgress } from "./ca-progress.ts";

const pauseMs = 1_000;
/** A rotation normally takes a few seconds, or about three minutes with -now if agents are offline. */
const waitMsMax = 300_000;
/** How many polls in a row may fail, for example because the leader changes. */
const failuresMax = 30;

export const rotateCa = simpleCommand({
	usage: "[options]",
	about: `Replace the CA that signs the agents' certificates, and the key that the servers use to protect the CA. The agents receive the new CA and get new
certificates without an interruption. The old CA is removed when no agent needs it any more; offline agents renew their certificates
when they return.

After the theft of a server's data directory, run "disco cluster remove NODE" first, and then this command with -now. The new CA then has no
link to the old one, offline agents have to join again, and all join tokens are revoked.`,
	flags: {
		now: { kind: "bool", usage: "Remove the old CA in about three minutes, because its key was stolen" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const isUrgent = values.now === true;

		const finalStatus = await withClient(values, io, async (client) => {
			const updateProfileCaCerts = await prepareProfileCaUpdate(client, io.env);
			await client.membership.rotateAuthority({ Now: isUrgent });
			const status = await waitForRotation(client);
			await updateProfileCaCerts();
			return status;
		});

		io.stdout(
			finalStatus.Step === "none"
				? "Every agent uses the new CA. The old one has been removed.\n"
				: formatCaProgress(finalStatus),
		);
		if (isUrgent)
			io.stdout(
				"The thief may also know the gossip key and the tokens: run disco cluster rotate gossip, and replace the management token.\n",
			);
		return 0;
	},
});

/** Waits until the old CA is removed, or until only disconnected agents still need it. */
async function waitForRotation({ membership }: Client): Promise<ClusterAuthority> {
	const deadlineMs = nodeClock.monotonicMs() + waitMsMax;
	for (let failures = 0; ; ) {
		await pause(pauseMs, nodeClock);

		let status: ClusterAuthority;
		try {
			status = await membership.authority();
			failures = 0;
		} catch (error) {
			if (++failures > failuresMax) throw error;
			continue;
		}

		const { Step: step, Waiting: waiting, Now: isUrgent } = status;
		if (step === "none") return status;

		// Without -now, the old CA stays until the offline agents return, which may take indefinitely.
		const waitsOnlyForOffline =
			step === "renew" && !isUrgent && waiting.length > 0 && !waiting.some((each) => each.Reachable);
		if (waitsOnlyForOffline) return status;
		if (nodeClock.monotonicMs() < deadlineMs) continue;

		const names = waiting.map((each) => each.Node).join(", ");
		throw new DiscoError(
			"AUTHORITY_NOT_EVERYWHERE",
			`some agents are not ready: ${names}; see their logs. The old CA still works, and the rotation continues in the background; run disco cluster status to see its progress`,
		);
	}
}
