/**
 * In Traefik, a forward auth service sees the path as changed by earlier middlewares. In disco, forward auth always
 * runs first.
 */
import type { RouteAddress } from "../../../lib/routes/index.ts";
import { isTranslated, orderMarks } from "../../../lib/routes/translated-routers.ts";
import type { RouteOptions } from "../options/list.ts";
import { union } from "../options/values.ts";
import type { Claim } from "./labels.ts";

type Steps = readonly RouteOptions[];

const changesPath = ({ strip, rewrite }: RouteOptions) => (strip ?? rewrite) !== undefined;

/**
 * Adjusts a claim from Traefik so that its forward auth services see the same path as they did there, or adds a problem
 * if that is impossible. `own` contains the options from the claim's labels, and `defaults` those from the sets for all
 * routes. `optionsOf` returns the options of a set and of the sets that it uses.
 */
export function withLoginOrder(
	claim: Claim,
	address: RouteAddress,
	{ own, defaults, optionsOf }: { own: RouteOptions; defaults: Steps; optionsOf: (set: string) => Steps },
): Claim {
	const { instance, options, order = [], problem } = claim;
	if (problem !== undefined || !isTranslated(instance.Meta) || !options.forwardAuth || !changesPath(options))
		return claim;

	const { use = [], forwardAuth, ...rest } = own;
	const parts = new Map<string, Steps>(use.map((name) => [name, optionsOf(name)]));
	const sets = [...parts.values()].flat();
	if (forwardAuth) parts.set(orderMarks.login, [{ forwardAuth }]);
	if (changesPath(own)) parts.set(orderMarks.path, [rest]);

	const isKnown = [...parts.keys()].every((name) => order.includes(name));
	const isMixed = sets.some((set) => (forwardAuth && changesPath(set)) || (set.forwardAuth && changesPath(own)));
	if (isMixed && !isKnown)
		return {
			...claim,
			problem:
				"the order of its forward auth and its path rewrite is unknown; define both in labels, or both in a file",
		};

	const steps = [...defaults, ...(isKnown ? order : [...parts.keys()]).flatMap((name) => parts.get(name) ?? [])];
	const at = steps.findIndex(changesPath);
	const forwardAuthIn = (some: Steps) => some.flatMap((step) => step.forwardAuth ?? []);
	const later = forwardAuthIn(steps.slice(at + 1));
	if (later.length === 0) return claim;

	if (options.rewrite !== undefined && options.rewrite !== "/")
		return {
			...claim,
			problem:
				"its forward auth service expects the path after addPrefix; put forward auth first, and adapt the service's rules",
		};

	const without = options.strip?.join() ?? address.path;
	const stripped = later.map((login) => (without === "" ? login : { ...login, without: login.without ?? without }));
	return { ...claim, options: { ...options, forwardAuth: union(forwardAuthIn(steps.slice(0, at + 1)), stripped) } };
}
