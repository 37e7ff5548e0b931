import { routeKeys } from "../../lib/routes/index.ts";
import type { Claim } from "./labels.ts";
import type { RouteRecords, RouteSettings } from "./types.ts";

/** Returns the claim with a problem if it needs something that this balancer does not have. */
export function checkedClaim(claim: Claim, users: RouteRecords["users"], settings: RouteSettings): Claim {
	const problem = claim.problem === undefined ? lackOf(claim, users, settings) : undefined;
	return problem === undefined ? claim : { ...claim, problem };
}

function lackOf(
	{ address, options }: Claim,
	users: RouteRecords["users"],
	settings: RouteSettings,
): string | undefined {
	if (address?.scheme === "tcp" && !settings.tcpPorts.includes(address.port)) {
		return `port ${address.port} is not among the balancer's -tcp-ports`;
	}
	const partial = options.use?.find((name) => !settings.partials.has(name));
	if (partial !== undefined) return `it uses "${partial}", but the balancer's -partials have no ${partial}.tpl`;
	if (options.auth === undefined) return undefined;
	const list = users.get(options.auth) ?? { problem: "the key does not exist" };
	return "problem" in list
		? `the users in ${routeKeys.users}${options.auth} cannot be used: ${list.problem}`
		: undefined;
}
