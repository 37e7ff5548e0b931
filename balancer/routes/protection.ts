/**
 * The instances of a route share one backend, and therefore one set of rules. If their labels differ, these functions
 * decide which protection the route has, and which instances may serve behind it. No instance ever gets a request that
 * its own labels would reject.
 */

import { isDeepStrictEqual } from "node:util";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import { allOptions, optionsIn, type RouteOptions } from "../options/list.ts";
import type { Claim } from "./labels.ts";
import { isPrivate } from "./private-names.ts";
import type { Route } from "./types.ts";

type Option = (typeof allOptions)[number];

/**
 * Returns whether an option restricts access. `ROUTE_HTTPS_ONLY` is left out, because it takes effect earlier, by
 * changing the addresses that its instance claims.
 */
const isProtection = ({ rejects, key }: Option) => rejects !== undefined && key !== "httpsOnly";

/** Returns whether, for this option, `applied` rejects everything that `required` rejects. */
function enforces(applied: RouteOptions, required: RouteOptions, { key, add }: Option): boolean {
	if (required[key] === undefined || isDeepStrictEqual(applied[key], required[key])) return true;
	if (applied[key] === undefined || add === undefined) return false;

	// `add` combines two values of an option. If that changes nothing, the applied value already includes the required
	// one.
	return isDeepStrictEqual(add(applied[key], required[key]), applied[key]);
}

/**
 * Returns the options of the `deciding` claim, which supplies the route's settings, plus every protection that the
 * other claims add. If two values of an option conflict, the earlier claim wins, because requiring both could lock out
 * all clients during a rolling update.
 */
export function mergeProtection(deciding: Claim, others: readonly Claim[]): RouteOptions {
	let merged = deciding.options;

	for (const { options } of others) {
		for (const option of optionsIn(options).filter(isProtection)) {
			const isStricter = enforces(options, merged, option) && !enforces(merged, options, option);
			if (!isStricter) continue;

			// Skip an option that depends on another one whose value was not adopted. For example, the headers for one
			// forward auth service mean nothing to another.
			const parent = allOptions.find(({ label }) => label !== undefined && label === option.needs);
			if (parent !== undefined && !enforces(merged, options, parent)) continue;

			const stricter = { ...merged, [option.key]: options[option.key] };
			if (!opensPrivateName(deciding, stricter)) merged = stricter;
		}
	}
	return merged;
}

/** Returns whether a backend with these options rejects everything that the claim's own labels reject. */
export function isProtectedBy(claim: Claim, applied: RouteOptions): boolean {
	if (claim.options === applied) return true;

	const protections = optionsIn(claim.options).filter(isProtection);
	return protections.every((option) => enforces(applied, claim.options, option)) && !opensPrivateName(claim, applied);
}

/**
 * Returns whether the applied options would lift the rule that only private networks may use the claim's name. An allow
 * list replaces that rule, so adding one can admit more clients than having no list.
 */
function opensPrivateName({ address, options }: Claim, applied: RouteOptions): boolean {
	return address !== undefined && isPrivate({ address, options }) && !isPrivate({ address, options: applied });
}

/**
 * Returns whether a backend with these options protects the claim, and also forwards requests in the form that the
 * claim expects.
 */
export function canServeWith(claim: Claim, applied: RouteOptions): boolean {
	const forwardingOptions = allOptions.filter(({ changesAccess, rejects }) => changesAccess && rejects === undefined);
	return (
		isProtectedBy(claim, applied) &&
		forwardingOptions.every(({ key }) => isDeepStrictEqual(claim.options[key], applied[key]))
	);
}

function optionName({ key, label }: Option): string {
	if (label !== undefined) return `ROUTE_${label}`;
	return key === "hiddenPaths" ? "the protected paths of another host" : "Traefik's rules";
}

/** Returns a warning if the instances of a route require different protection. */
export function describeDisagreement({ claims }: Route): string | undefined {
	const [first, ...others] = claims.filter(({ problem }) => problem === undefined);
	if (first === undefined) return undefined;

	for (const { instance, options } of others) {
		const used = new Set([...optionsIn(first.options), ...optionsIn(options)].filter(isProtection));
		const differing = [...used].filter(({ key }) => !isDeepStrictEqual(first.options[key], options[key]));
		if (differing.length === 0) continue;

		const labels = differing.map(optionName);
		return `${shortInstanceName(first.instance)} and ${shortInstanceName(instance)} disagree about ${labels.join(", ")}; give all instances the same labels`;
	}
	return undefined;
}
