import { DiscoError } from "../../../lib/errors.ts";
import { boolean, integer, listOf, objectOf, text } from "../../../lib/json/index.ts";
import { type BalancerLog, type BalancerTurn, loggedRequestsMax } from "../../../protocol/api/index.ts";
import { routeTrafficBody, toRouteTrafficDetail } from "./balancer-traffic.ts";
import { truncateText } from "./report.ts";

// A load balancer long-polls its agent for questions about its request log and its traffic. Each poll is called a
// "turn", and may carry the balancer's reply (`Log`) to the previous question.

/** The maximum size of a turn's JSON body. */
export const turnBytesMax = 1024 * 1024;

/** Unknown fields are ignored, because a newer balancer may send more. */
const lenient = { ignoreUnknown: true };
const requestBody = objectOf(
	{
		Time: text,
		Client: text,
		Method: text,
		Host: text,
		Path: text,
		Status: integer,
		DurationMs: integer,
		Route: text,
		Service: text,
		Instance: text,
		Termination: text,
		Cause: text,
	},
	lenient,
);
const logBody = objectOf(
	{
		Requests: listOf(requestBody),
		Last: integer,
		HasGap: boolean,
		Logs: boolean,
		Bans: boolean,
		TrustedProxies: listOf(text),
		Traffic: listOf(routeTrafficBody),
	},
	lenient,
);

export const turnBody = objectOf({ Balancer: text, Question: integer, Log: logBody }, lenient);

/**
 * Converts a balancer's turn, with defaults for missing fields, and truncates overlong strings and lists. Fails with
 * `JSON_FIELD_INVALID`.
 */
export function toBalancerTurn({ Balancer = "", Question = 0, Log }: ReturnType<typeof turnBody>): BalancerTurn {
	if (!/^\w{1,32}$/.test(Balancer))
		throw new DiscoError("JSON_FIELD_INVALID", "Balancer must consist of 1 to 32 letters or digits");
	return { Balancer, Question, ...(Log && { Log: toBalancerLog(Log) }) };
}

function toBalancerLog(input: ReturnType<typeof logBody>): BalancerLog {
	const { Requests = [], Last = 0, HasGap = false, Logs = false, Bans = false, TrustedProxies = [] } = input;

	const requests = Requests.slice(-loggedRequestsMax).map((each) => ({
		Time: truncateText(each.Time),
		Client: truncateText(each.Client),
		Method: truncateText(each.Method),
		Host: truncateText(each.Host),
		Path: truncateText(each.Path),
		Status: each.Status ?? 0,
		DurationMs: each.DurationMs ?? 0,
		Route: truncateText(each.Route),
		Service: truncateText(each.Service),
		Instance: truncateText(each.Instance),
		Termination: truncateText(each.Termination),
		Cause: truncateText(each.Cause),
	}));

	const Traffic = input.Traffic?.map(toRouteTrafficDetail);
	return { Requests: requests, Last, HasGap, Logs, Bans, TrustedProxies, ...(Traffic && { Traffic }) };
}
