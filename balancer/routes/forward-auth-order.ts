/**
 * In Traefik, a forward auth service sees the path as changed by earlier middlewares. In disco, forward auth always
 * runs before the path is changed. This file makes up for the difference in routes that were translated from Traefik.
 */
import type { RouteAddress } from "../../protocol/routes/index.ts";
import { isTranslated, orderMarks } from "../../protocol/routes/translated-routers.ts";
import type { RouteOptions } from "../options/list.ts";
import { union } from "../options/values.ts";
import type { Claim } from "./labels.ts";

/** A sequence of middlewares, each expressed as route options. */
type Steps = readonly RouteOptions[];

const changesPath = ({ strip, rewrite }: RouteOptions) => (strip ?? rewrite) !== undefined;
const forwardAuthIn = (steps: Steps) => steps.flatMap((step) => step.forwardAuth ?? []);

/**
 * Adjusts a claim from Traefik so that its forward auth services see the same path as they did there, or adds a problem
 * if that is impossible. `own` contains the options from the claim's labels, and `defaults` those from the sets for all
 * routes. `optionsOf` returns the options of a set and of the sets that it uses.
 */
export function withForwardAuthOrder(
	claim: Claim,
	address: RouteAddress,
	{ own, defaults, optionsOf }: { own: RouteOptions; defaults: Steps; optionsOf: (set: string) => Steps },
): Claim {
	const { instance, options, order = [], problem } = claim;
	if (problem !== undefined || !isTranslated(instance.Meta) || !options.forwardAuth || !changesPath(options))
		return claim;

	const { stepsByName, isMixed } = collectMiddlewares(own, optionsOf);
	const isOrderKnown = [...stepsByName.keys()].every((name) => order.includes(name));
	if (isMixed && !isOrderKnown)
		return {
			...claim,
			problem:
				"the order of its forward auth and its path rewrite is unknown; define both in labels, or both in a file",
		};

	// Only the forward auth services that come after the path change need an adjustment.
	const names = isOrderKnown ? order : [...stepsByName.keys()];
	const steps = [...defaults, ...names.flatMap((name) => stepsByName.get(name) ?? [])];
	const pathChangeAt = steps.findIndex(changesPath);
	const authAfterChange = forwardAuthIn(steps.slice(pathChangeAt + 1));
	if (authAfterChange.length === 0) return claim;

	// A prefix can be stripped from the path that a forward auth service sees, but none can be added.
	if (options.rewrite !== undefined && options.rewrite !== "/")
		return {
			...claim,
			problem:
				"its forward auth service expects the path after addPrefix; put forward auth first, and adapt the service's rules",
		};

	// A service's `without` lists the prefixes to strip from the path before it is sent to that service.
	const prefixes = options.strip?.join() ?? address.path;
	const adjustedAuth = authAfterChange.map((auth) =>
		prefixes === "" ? auth : { ...auth, without: auth.without ?? prefixes },
	);
	const authBeforeChange = forwardAuthIn(steps.slice(0, pathChangeAt + 1));
	return { ...claim, options: { ...options, forwardAuth: union(authBeforeChange, adjustedAuth) } };
}

/**
 * Returns a claim's middlewares by name: one for each option set, plus those from the claim's own labels.
 *
 * `isMixed` is true if forward auth comes from a label and the path change from a set, or the other way around. In that
 * case, only `Claim.order` can say which of the two runs first.
 */
function collectMiddlewares(labelOptions: RouteOptions, optionsOf: (set: string) => Steps) {
	const { use = [], forwardAuth, ...otherOptions } = labelOptions;
	const stepsByName = new Map<string, Steps>(use.map((name) => [name, optionsOf(name)]));
	const setSteps = [...stepsByName.values()].flat();

	if (forwardAuth) stepsByName.set(orderMarks.login, [{ forwardAuth }]);
	if (changesPath(labelOptions)) stepsByName.set(orderMarks.path, [otherOptions]);

	const isMixed = setSteps.some(
		(set) => (forwardAuth && changesPath(set)) || (set.forwardAuth && changesPath(labelOptions)),
	);
	return { stepsByName, isMixed };
}
