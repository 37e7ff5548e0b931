import template from "./hidden-paths.ctmpl";
import type { RouteOption } from "./option.ts";
import { union } from "./values.ts";

/**
 * This option has no label. It lists the paths that the instance protects on another host (see
 * balancer/routes/second-hosts.ts). Unlike `ROUTE_EXCEPT`, it matches whole segments, as the protected route does.
 */
export const hiddenPaths: RouteOption<readonly string[]> = {
	meaning: "returns 404 for the paths that the instance protects on another host",
	add: union,
	rejects: "requests",
	changesAccess: true,
	describe: (paths) => `hides ${paths.join(", ")} (protected on another host)`,
	fields: (HiddenPaths = []) => ({ HiddenPaths }),
	template,
};
