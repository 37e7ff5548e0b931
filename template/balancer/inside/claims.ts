import { projectKey } from "../../../lib/catalog/container-instances.ts";
import type { Claim } from "../routes/labels.ts";

const noProject = "-";

/** Returns the claim in the scope of its project if it has callers. */
export function withScope(claim: Claim): Claim {
	const { address, options, instance } = claim;
	const callers = options.callers ?? (address?.scheme === "tcp" && address.host !== "" ? ["project"] : undefined);
	if (address === undefined || callers === undefined) return claim;
	if (!address.host.endsWith(".internal") || address.host.startsWith("*") || address.scheme === "tls")
		return { problem: "ROUTE_CALLERS needs a name that ends in .internal, without a wildcard and tls://", ...claim };
	const [scope = noProject] = /^\w[\w.-]*$/.exec(instance.Meta[projectKey] ?? "") ?? [];
	const admitsNobody = scope === noProject && callers.every((name) => /^project(?:\/|$)/.test(name));
	return {
		...(admitsNobody && { problem: "it is in no Compose project, so ROUTE_CALLERS must name its callers" }),
		...claim,
		address: { ...address, scope },
		options: { ...options, callers },
	};
}
