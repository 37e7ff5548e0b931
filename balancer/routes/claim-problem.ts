import { optionsIn, worksWithNginx } from "../options/list.ts";
import type { Claim } from "./labels.ts";
import type { RouteRecords, RouteSettings } from "./types.ts";

/**
 * Checks whether a claim (an instance's request to serve an address) can be served by this balancer. Returns the claim
 * with a `problem` if it needs something that is missing, and unchanged otherwise.
 */
export function checkClaim(claim: Claim, users: RouteRecords["users"], settings: RouteSettings): Claim {
	const problem = claim.problem === undefined ? findUnmetRequirement(claim, users, settings) : undefined;
	return problem === undefined ? claim : { ...claim, problem };
}

function findUnmetRequirement(
	{ address, options }: Claim,
	users: RouteRecords["users"],
	{ kind, tcpPorts, partials }: RouteSettings,
) {
	const usedOptions = optionsIn(options);
	const isHttp = address?.scheme.startsWith("http") === true;
	if (usedOptions.length === 0 && isHttp) return undefined;

	// Some options only work together with another one, which `needs` names.
	const incomplete = usedOptions.find(
		({ needs }) => needs !== undefined && !usedOptions.some(({ label }) => label === needs),
	);
	if (incomplete !== undefined) return `ROUTE_${incomplete.label} is set, but ROUTE_${incomplete.needs} is missing`;

	const httpOnlyOption = isHttp ? undefined : usedOptions.find(({ worksWithTcp }) => !worksWithTcp);
	// Option sets have been resolved by now, so a name that is still in `ROUTE_USE` is either a partial or unknown.
	if (httpOnlyOption?.key === "use")
		return `there is no set named ${options.use?.[0]}, and partials do not work with ${address?.scheme}://`;
	if (httpOnlyOption !== undefined) return `ROUTE_${httpOnlyOption.label} does not work with ${address?.scheme}://`;

	if (isHttp && options.proxyProtocol !== undefined)
		return "ROUTE_PROXY_PROTOCOL needs tcp:// or tls://; with HTTP, the client's address is in X-Real-Ip";

	if (kind === "nginx") {
		// The value 0 turns an option off.
		const haproxyOnlyLabel = usedOptions.find((option) => options[option.key] !== 0 && !worksWithNginx(option))?.label;

		let unsupported: string | undefined;
		if (!isHttp) unsupported = `${address?.scheme}://`;
		else if (haproxyOnlyLabel !== undefined) unsupported = `ROUTE_${haproxyOnlyLabel}`;
		if (unsupported !== undefined) return `${unsupported} needs HAProxy, but the balancer is nginx`;
	}

	if (address?.scheme === "tcp" && address.host === "" && !tcpPorts.includes(address.port))
		return `port ${address.port} is not among the balancer's -tcp-ports`;

	const optionProblems = usedOptions.flatMap(
		({ key, unmetRequirement }) => unmetRequirement?.(options[key], { users, partials, kind }) ?? [],
	);
	return optionProblems[0];
}
