import type { Resolver } from "node:dns/promises";
import { Backoff } from "../../../../lib/async/backoff.ts";
import type { Clock } from "../../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../../lib/errors.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import { plainName, valuesIn } from "../../dns/message.ts";
import { askServers, isDelegation } from "../../dns/name-servers.ts";
import { type Change, DnsError, type DnsProvider, type Zone } from "../../dns/provider.ts";
import type { ChallengePlace } from "./challenge-place.ts";

export interface ZoneDependencies {
	readonly provider: DnsProvider;
	readonly resolver: Pick<Resolver, "resolveCname">;
	readonly clock: Clock;
	readonly log: Logger;
}

const aliasesMax = 8;
const visibleMsMax = 120_000;
/**
 * How long to give unreachable name servers to receive a record. Some networks block all name servers but their own.
 */
const someSilentMs = 10_000;
const allSilentMs = 60_000;

/**
 * Follows the CNAME chain from a challenge's name to one of the provider's zones. If it leads to no such zone, returns
 * the reason as a string. Error: `DnsError`.
 */
export async function findPlace(first: string, deps: ZoneDependencies): Promise<ChallengePlace | string> {
	let name = first;
	for (let count = 0; count <= aliasesMax; count++) {
		const zone = await deps.provider.findZone(name);
		const own = zone && (await lookUpAliasInZone(zone, name, deps.provider));
		if (zone !== undefined && own !== undefined && own.alias === undefined) return zonePlace(zone, name, deps);

		const { alias, note = "" } = own ?? (await resolveExternalAlias(name, deps));
		if (alias === undefined) {
			const subject = name === first ? name : `${first} is an alias of ${name}, which`;
			return `${subject} is not in any of the DNS provider's zones${note}`;
		}
		name = alias;
	}

	throw new DnsError(`the CNAME records of ${first} form a loop or a chain of more than ${aliasesMax} aliases`);
}

interface Alias {
	readonly alias: string | undefined;
	readonly note?: string;
}

/**
 * Looks up a name's CNAME on the zone's own servers, because home resolvers often answer for the domain themselves.
 * Returns undefined if the name is delegated.
 */
async function lookUpAliasInZone(zone: Zone, name: string, provider: DnsProvider): Promise<Alias | undefined> {
	const [{ reply } = {}] = (await askServers(zone, name, "CNAME")).replies;
	if (reply === undefined) return { alias: (await provider.list(zone, name, "CNAME"))[0] };
	if (isDelegation(reply, zone)) return undefined;

	const [alias] = valuesIn(reply, name, "CNAME");
	if (alias === undefined) return { alias };

	// Ignore an alias that comes from a wildcard, because it disappears as soon as the name has its own record.
	const sibling = name.replace(/^[^.]*/, "*");
	const { replies } = await askServers(zone, sibling, "CNAME");
	return { alias: replies.some((each) => valuesIn(each.reply, sibling, "CNAME").includes(alias)) ? undefined : alias };
}

async function resolveExternalAlias(name: string, { resolver }: ZoneDependencies): Promise<Alias> {
	try {
		return { alias: (await resolver.resolveCname(name)).map(plainName)[0] };
	} catch (error) {
		const code = errorCode(error) ?? errorMessage(error);
		const isAbsent = code === "ENODATA" || code === "ENOTFOUND";
		return { alias: undefined, note: isAbsent ? "" : `, and its CNAME lookup failed (${code})` };
	}
}

/** Publishes TXT records through the provider that hosts the zone. */
export function zonePlace(zone: Zone, name: string, { provider, clock, log }: ZoneDependencies): ChallengePlace {
	let lastChange: Change | undefined;
	return {
		name,
		zone: zone.name,
		async add(value) {
			lastChange = await provider.add(zone, { name, type: "TXT", value });
		},
		remove: (value) => provider.remove(zone, { name, type: "TXT", value }),
		async wait(values, { isTrial, signal }) {
			const startMs = clock.monotonicMs();
			// A server that was missing the values stays in this set even if it stops responding.
			const laggingServers = new Set<string>();
			const backoff = new Backoff({ firstMs: 250, maxMs: 3_000 });
			for (;;) {
				const { replies, failures } = await askServers(zone, name, "TXT");
				for (const { server, reply } of replies) {
					if (values.every((value) => valuesIn(reply, name, "TXT").includes(value))) laggingServers.delete(server);
					else laggingServers.add(server);
				}

				if (laggingServers.size === 0 && isTrial) return;
				const waitedMs = clock.monotonicMs() - startMs;
				const silentServerWaitMs = replies.length === 0 ? allSilentMs : Math.min(failures.length, 1) * someSilentMs;
				if (laggingServers.size === 0 && waitedMs >= silentServerWaitMs && (await lastChange?.hasPropagated())) {
					if (failures.length > 0) log.warn(`could not query every name server for ${name}: ${failures.join("; ")}`);
					return;
				}

				if (waitedMs >= visibleMsMax) throw notPropagatedError(name, laggingServers);
				await backoff.wait(clock, signal);
				signal.throwIfAborted();
			}
		},
	};
}

function notPropagatedError(name: string, laggingServers: ReadonlySet<string>): DnsError {
	const where = [...laggingServers].join(" and ") || "all locations of the DNS provider";
	return new DnsError(
		`the TXT record of ${name} has not reached ${where} within ${visibleMsMax / 1_000} s; check the zone's name servers, or set -dns-wait`,
	);
}
