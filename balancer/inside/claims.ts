import { projectOf } from "../routes/internal-names.ts";
import type { Claim } from "../routes/labels.ts";

/** The scope of a container that is not in a Compose project. */
const noProject = "-";

/**
 * If a claim (an instance's request for a route) is restricted to certain callers, adds the instance's Compose project
 * to its address as the `scope`. Several projects can then use the same internal name. A problem that the claim already
 * has takes precedence over those found here.
 */
export function withScope(claim: Claim): Claim {
	const { address, options, instance } = claim;

	// A TCP route with a host name admits the containers of its own project by default.
	const isNamedTcp = address?.scheme === "tcp" && address.host !== "";
	const callers = options.callers ?? (isNamedTcp ? ["project"] : undefined);
	if (address === undefined || callers === undefined) return claim;

	const isInternalName = address.host.endsWith(".internal") && !address.host.startsWith("*");
	if (!isInternalName || address.scheme === "tls")
		return {
			problem: "ROUTE_CALLERS requires a name that ends in .internal, and does not work with wildcards or tls://",
			...claim,
		};

	const scope = projectOf(instance) ?? noProject;
	// The keyword `project` means the container's own project, so it matches no caller outside Compose.
	const admitsNoCaller = scope === noProject && callers.every((name) => /^project(?:\/|$)/.test(name));

	return {
		...(admitsNoCaller && {
			problem: "the container is not in a Compose project, so ROUTE_CALLERS must list its callers",
		}),
		...claim,
		address: { ...address, scope },
		options: { ...options, callers },
	};
}
