import type { ToolProblem } from "../../client/index.ts";
import { type ErrorCode, errorCode, errorMessage } from "../../lib/errors.ts";

const remedies = new Map<ErrorCode | undefined, string>([
	["LEASES_NOT_PERMITTED", "Add --cap-add NET_ADMIN to disco's docker run command, or NET_ADMIN to its cap_add"],
	["LEASES_BLOCKED", "Let the firewall pass outgoing packets on the interfaces veth*"],
	["LEASES_RANGE_TAKEN", "Move that network to another range"],
	["LEASES_NO_INTERFACE", "Restart the container"],
]);
const generalRemedy = "Install nftables and iproute2, and use a kernel with nftables";

/** Describes why all containers, or the named one, have no lease. */
export function describeLeaseProblem(error: unknown, container?: string): ToolProblem {
	const subject = container === undefined ? "containers have no leases" : `the container ${container} has no lease`;
	return {
		Code: "side-job-failed",
		Job: "leases",
		Text: `${subject}, so a request can reach the next container that gets the same address: ${errorMessage(error)}`,
		Advice: `${remedies.get(errorCode(error)) ?? generalRemedy}. To do without leases, set DISCO_LEASES=false`,
	};
}
