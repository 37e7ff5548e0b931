import type { RequestLog } from "../api/index.ts";

/**
 * Returns a sentence for each reason why a request log may be incomplete. `Balancers` lists the balancers that
 * responded, and `Silent` the nodes of those that did not.
 */
export function logNotices({ Balancers, Silent, HasGap }: RequestLog): readonly string[] {
	return [
		...(Balancers.length + Silent.length === 0 ? ["No balancer has responded."] : []),
		...Silent.map((node) => `The balancer on ${node} did not respond, so its requests are missing.`),
		...Balancers.filter(({ Logs }) => !Logs).map(
			({ Node }) => `The balancer on ${Node} keeps no log, because it runs nginx or an older template.`,
		),
		...(HasGap ? ["Some requests are missing, because too many arrived."] : []),
	];
}
