import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { parseLedger, recordKeys } from "../../../protocol/routes/dns-records.ts";
import { parseRouteHost } from "../../../protocol/routes/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";

const waitMs = 45_000;
const pollMs = 200;
/**
 * The command requests an adoption by writing a KV key for the host, and a balancer deletes that key once it has
 * replaced the DNS records. The keys are tied to this session and expire with it, so that an interrupted command does
 * not cause records to be replaced days later.
 */
const adoptionSession = { Name: "disco routes adopt", TTL: "60s", LockDelay: "0s", Behavior: "delete" } as const;

export const routesAdopt = simpleCommand({
	usage: "[options] HOST...",
	about:
		"Replace the A, AAAA and CNAME records of these hosts with records that disco manages and that point at the cluster's machines (see DISCO_DNS_RECORDS). The balancer logs the previous values.",
	examples: ["disco routes adopt shop.example.com", "disco routes adopt '*.example.com'"],
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, Number.POSITIVE_INFINITY, "at least one HOST");
		const hosts = rest.map((word) => parseRouteHost(word));

		await withClient(values, io, async ({ kv, session }) => {
			// The ledger lists the hosts that can be adopted (`Foreign`) and those whose records disco manages already
			// (`Names`).
			const { Foreign, Names } = parseLedger((await kv.raw(recordKeys.ledger)).value?.toString() ?? "");
			const unknownHost = hosts.find((host) => !Foreign.includes(host) && !Names.includes(host));
			if (unknownHost !== undefined)
				throw adoptionError(
					unknownHost,
					"no balancer has found records to replace; the host needs a route in a domain listed in DISCO_DNS_RECORDS",
				);

			const sessionId = await session.create(adoptionSession);
			try {
				for (const host of hosts) await kv.put(recordKeys.adopt + host, "", { acquire: sessionId });

				const deadlineMs = nodeClock.monotonicMs() + waitMs;
				for (const host of hosts) {
					while ((await kv.get(recordKeys.adopt + host)).value !== undefined) {
						if (nodeClock.monotonicMs() > deadlineMs)
							throw adoptionError(
								host,
								`no balancer replaced its records within ${waitMs / 1_000} s; run disco routes to see why`,
							);
						await pause(pollMs, nodeClock);
					}

					// The key also disappears when the session expires, which must not be mistaken for success.
					if ((await session.info(sessionId)).value === undefined)
						throw adoptionError(host, "the command's session has expired; try again");
					io.stdout(`The records of ${host} are now managed by disco and point at the machines\n`);
				}
			} finally {
				await session.destroy(sessionId);
			}
		});
		return 0;
	},
});

function adoptionError(host: string, reason: string): DiscoError {
	return new DiscoError("NOT_ADOPTED", `failed to adopt ${host}: ${reason}`);
}
