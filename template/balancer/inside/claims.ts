import { projectKey } from "../../../lib/catalog/container-instances.ts";
import type { Claim } from "../routes/labels.ts";

const noProject = "-";

/** Scopes the claim's address to its Compose project if the claim has callers. */
export function withScope(claim: Claim): Claim {
	const { address, options, instance } = claim;
	const callers = options.callers ?? (address?.scheme === "tcp" && address.host !== "" ? ["project"] : undefined);
	if (address === undefined || callers === undefined) return claim;

	if (!address.host.endsWith(".internal") || address.host.startsWith("*") || address.scheme === "tls")
		return {
			problem: "ROUTE_CALLERS requires a name that ends in .internal, and does not work with wildcards or tls://",
			...claim,
		};

	const [scope = noProject] = /^\w[\w.-]*$/.exec(instance.Meta[projectKey] ?? "") ?? [];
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
