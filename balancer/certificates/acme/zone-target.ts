import type { Resolver } from "node:dns/promises";
import { Backoff } from "../../../lib/async/backoff.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { normalizeDnsName, valuesIn } from "../../dns/message.ts";
import { isDelegation, queryNameServers } from "../../dns/name-servers.ts";
import { type DnsChange, DnsError, type DnsProvider, type Zone } from "../../dns/provider.ts";
import type { ChallengeTarget } from "./challenge-target.ts";

export interface ZoneDependencies {
	readonly provider: DnsProvider;
	readonly resolver: Pick<Resolver, "resolveCname">;
	readonly clock: Clock;
	readonly log: Logger;
}

const aliasesMax = 8;
const propagationWaitMsMax = 120_000;
/**
 * If some or all name servers cannot be queried, we wait this long and then assume that they have the record. That is
 * not an error, because some networks block all name servers but their own.
 */
const someUnreachableWaitMs = 10_000;
const allUnreachableWaitMs = 60_000;

/**
 * Finds where to publish the TXT records for a challenge's name. It follows CNAME records until it reaches a name in
 * one of the provider's zones. If there is no such name, returns the reason as a string. Error: `DnsError`.
 */
export async function findChallengeTarget(
	challengeName: string,
	deps: ZoneDependencies,
): Promise<ChallengeTarget | string> {
	let name = challengeName;

	for (let count = 0; count <= aliasesMax; count++) {
		const zone = await deps.provider.findZone(name);
		const inZone = zone && (await lookUpAliasInZone(zone, name, deps.provider));
		const isEndOfChain = inZone !== undefined && inZone.alias === undefined;
		if (zone !== undefined && isEndOfChain) return zoneTarget(zone, name, deps);

		// The name is an alias, or it is outside the provider's zones, where only the resolver can look it up.
		const { alias, note = "" } = inZone ?? (await resolveExternalAlias(name, deps));
		if (alias === undefined) {
			const subject = name === challengeName ? name : `${challengeName} is an alias of ${name}, which`;
			return `${subject} is not in any of the DNS provider's zones${note}`;
		}
		name = alias;
	}

	throw new DnsError(`the CNAME records of ${challengeName} form a loop or a chain of more than ${aliasesMax} aliases`);
}

/** The result of a CNAME lookup. */
interface AliasLookup {
	/** The name that the CNAME record points to; undefined if there is no such record. */
	readonly alias: string | undefined;
	/** Text to append to an error message if the lookup itself failed. */
	readonly note?: string;
}

/**
 * Looks up a name's CNAME on the zone's own name servers, because the resolver of a home network often overrides the
 * domain with its own records. If no name server replies, the provider's API is used. Returns undefined if the name is
 * delegated to another zone.
 */
async function lookUpAliasInZone(zone: Zone, name: string, provider: DnsProvider): Promise<AliasLookup | undefined> {
	const [{ reply } = {}] = (await queryNameServers(zone, name, "CNAME")).replies;
	if (reply === undefined) return { alias: (await provider.list(zone, name, "CNAME"))[0] };
	if (isDelegation(reply, zone)) return undefined;

	const [alias] = valuesIn(reply, name, "CNAME");
	if (alias === undefined) return { alias };

	// Ignore an alias that comes from a wildcard, because it disappears as soon as the name has its own record.
	const wildcard = name.replace(/^[^.]*/, "*");
	const { replies } = await queryNameServers(zone, wildcard, "CNAME");
	const isFromWildcard = replies.some((each) => valuesIn(each.reply, wildcard, "CNAME").includes(alias));
	return { alias: isFromWildcard ? undefined : alias };
}

async function resolveExternalAlias(name: string, { resolver }: ZoneDependencies): Promise<AliasLookup> {
	try {
		return { alias: (await resolver.resolveCname(name)).map(normalizeDnsName)[0] };
	} catch (error) {
		const code = errorCode(error) ?? errorMessage(error);
		const isAbsent = code === "ENODATA" || code === "ENOTFOUND";
		return { alias: undefined, note: isAbsent ? "" : `, and its CNAME lookup failed (${code})` };
	}
}

/** Returns a target that publishes TXT records at this name through the DNS provider that hosts the zone. */
export function zoneTarget(zone: Zone, name: string, { provider, clock, log }: ZoneDependencies): ChallengeTarget {
	let lastChange: DnsChange | undefined;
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
				const { replies, failures } = await queryNameServers(zone, name, "TXT");
				for (const { server, reply } of replies) {
					if (values.every((value) => valuesIn(reply, name, "TXT").includes(value))) laggingServers.delete(server);
					else laggingServers.add(server);
				}

				if (laggingServers.size === 0 && isTrial) return;

				const waitedMs = clock.monotonicMs() - startMs;
				let minimumWaitMs = 0;
				if (replies.length === 0) minimumWaitMs = allUnreachableWaitMs;
				else if (failures.length > 0) minimumWaitMs = someUnreachableWaitMs;

				const areServersReady = laggingServers.size === 0 && waitedMs >= minimumWaitMs;
				if (areServersReady && (await lastChange?.hasPropagated())) {
					if (failures.length > 0) log.warn(`could not query every name server for ${name}: ${failures.join("; ")}`);
					return;
				}

				if (waitedMs >= propagationWaitMsMax) throw notPropagatedError(name, laggingServers);
				await backoff.wait(clock, signal);
				signal.throwIfAborted();
			}
		},
	};
}

function notPropagatedError(name: string, laggingServers: ReadonlySet<string>): DnsError {
	const where = [...laggingServers].join(" and ") || "all locations of the DNS provider";
	return new DnsError(
		`the TXT record of ${name} has not reached ${where} within ${propagationWaitMsMax / 1_000} s; check the zone's name servers, or set -dns-wait`,
	);
}
