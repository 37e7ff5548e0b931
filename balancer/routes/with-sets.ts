import type { RouteAddress } from "../../protocol/routes/index.ts";
import { allOptions, type RouteOptions } from "../options/list.ts";
import { defaultSet, type OptionSet, parseSet } from "../options/sets.ts";
import { withForwardAuthOrder } from "./forward-auth-order.ts";
import { type Claim, withWarning } from "./labels.ts";
import { isPrivate } from "./private-names.ts";
import { withAllMiddlewares } from "./traefik-middlewares.ts";

/**
 * Limits the option sets of one route. An option set is a named group of route options in the KV store. A route
 * includes one with `ROUTE_USE`, and sets can include each other.
 */
const setsMax = 100;

type Sets = ReadonlyMap<string, OptionSet>;
type NamedSets = readonly (readonly [name: string, set: OptionSet])[];

/**
 * Returns a function that adds the options from a claim's sets to the claim. `texts` contains the text of each set, by
 * name.
 */
export function createOptionSetApplier(
	texts: ReadonlyMap<string, string>,
	partials: ReadonlySet<string>,
): (claim: Claim) => Claim {
	const sets = new Map([...texts].map(([name, text]) => [name, parseSet(text)]));
	// The name `default` is taken by the set for all routes, so a Traefik middleware of that name is translated to
	// `traefik-default`. If the user has written it as a partial instead, that partial is still called `default`, so add
	// a set that refers to it.
	if (partials.has(defaultSet) && !sets.has("traefik-default"))
		sets.set("traefik-default", { options: { use: [defaultSet] } });

	return (claim) => {
		const { address, problem, redirectTo } = claim;
		if (sets.size === 0 || address === undefined || problem !== undefined || redirectTo !== undefined) return claim;
		return applySets(claim, address, sets, partials);
	};
}

/** Returns the named sets and the sets that they use, with each set after the ones that it uses. */
function resolveSets(names: RouteOptions["use"], sets: Sets, seen = new Set<string>()): NamedSets {
	return (names ?? []).flatMap((name): NamedSets => {
		const set = sets.get(name);
		if (set === undefined || seen.has(name)) return [];

		seen.add(name);
		if (seen.size > setsMax) return [[name, { options: {}, problem: `a route can use at most ${setsMax} sets` }]];
		return [...resolveSets(set.options.use, sets, seen), [name, set]];
	});
}

function applySets(claim: Claim, address: RouteAddress, allSets: Sets, partials: ReadonlySet<string>): Claim {
	const requestedSets = resolveSets(claim.options.use, allSets);
	const sets = [...resolveSets([defaultSet], allSets), ...requestedSets];
	if (sets.length === 0) return claim;

	for (const [name, { problem }] of sets)
		if (problem !== undefined) return { ...claim, problem: `the set ${name} cannot be used: ${problem}` };

	const layers = sets.map(([name, { options }]) => ({ from: `set ${name}`, options }));

	// An allow list replaces the rule that only private networks may use a private name. If the list comes only from the
	// default set, that would expose the name by accident, so restore the rule as an additional list.
	const staysPrivate = [claim, ...requestedSets.map(([, set]) => set)].every(({ options }) =>
		isPrivate({ address, options }),
	);
	if (staysPrivate && layers.some(({ options }) => options.allow))
		layers.push({ from: "private name", options: { allow: [["lan", "tailscale"]] } });

	const { options, origins } = mergeLayers([...layers, { from: "label", options: claim.options }], address);
	const { use: usedNames = [], ...otherOptions } = options;
	// Remove the sets from `use`, because they have been applied. A name that is neither a set nor a partial is kept, so
	// that it disables the route.
	const use = usedNames.filter((name) => partials.has(name) || !allSets.has(name));
	const result = { ...claim, options: { ...otherOptions, ...(use.length > 0 && { use }) }, origins };

	// These two steps only affect claims that were translated from Traefik.
	const optionsOf = (name: string) => resolveSets([name], allSets).map(([, set]) => set.options);
	const withMiddlewares = withAllMiddlewares(result, [...layers, claim]);
	const ordered = withForwardAuthOrder(withMiddlewares, address, {
		own: claim.options,
		defaults: optionsOf(defaultSet),
		optionsOf,
	});

	const warnings = new Set(sets.flatMap(([, { warning }]) => warning ?? []));
	return [...warnings].reduce<Claim>(withWarning, ordered);
}

/**
 * Merges layers of options, and records which layers each option came from. A later layer wins, even with a value that
 * turns an option off. The exception is an option with an `add` function, whose values accumulate.
 */
function mergeLayers(layers: readonly { from: string; options: RouteOptions }[], { scheme }: RouteAddress) {
	const options: Record<string, unknown> = {};
	const origins = new Map<string, readonly string[]>();
	for (const { key, add, worksWithTcp, rejects } of allOptions) {
		// Skip the HTTP options for a TCP route. Options that reject clients are kept anyway, so that the route is disabled
		// instead of being served without its protection.
		if (!scheme.startsWith("http") && !worksWithTcp && rejects !== "clients") continue;

		for (const { from, options: later } of layers.filter((layer) => key in layer.options)) {
			const accumulates = add !== undefined && key in options;
			options[key] = accumulates ? add(options[key], later[key]) : later[key];
			origins.set(key, accumulates ? [...new Set(origins.get(key)).add(from)] : [from]);
		}
	}

	return { options: options as RouteOptions, origins };
}
