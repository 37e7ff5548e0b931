import { boolean, integer, listOf, number, objectOf, text } from "../../../lib/json/index.ts";
import {
	type RouteInstanceReport,
	type RouteReport,
	type RouteTraffic,
	routeCauses,
} from "../../../protocol/api/index.ts";
import { failingClientsMin } from "../../../protocol/routes/index.ts";

// Decodes the routes in a load balancer's announcement, the status report that it sends to its agent.

/** Unknown fields are ignored, because a newer balancer may send more. */
const lenient = { ignoreUnknown: true };

const trafficBody = objectOf(
	{
		Requests: integer,
		Errors: integer,
		RequestsPerSecond: number,
		ErrorsPerSecond: number,
		ClientErrors: integer,
		Open: integer,
		MeanMs: number,
	},
	lenient,
);

const instanceBody = objectOf(
	{
		ID: text,
		Node: text,
		Address: text,
		State: text,
		Reachable: boolean,
		Ejected: boolean,
		Way: text,
		Problem: text,
		Traffic: trafficBody,
	},
	lenient,
);

export const routeBody = objectOf(
	{
		Address: text,
		Service: text,
		Project: text,
		Port: integer,
		State: text,
		Ready: integer,
		Total: integer,
		Problems: listOf(text),
		Cause: text,
		IsHanging: boolean,
		FailingClients: listOf(text),
		Since: text,
		ServedAt: text,
		Warnings: listOf(text),
		Options: listOf(text),
		Certificate: objectOf({ Source: text, NotAfter: text }, lenient),
		Traffic: trafficBody,
		Instances: listOf(instanceBody),
	},
	lenient,
);

/**
 * Converts a route from an announcement into a report, with defaults for missing fields. An unknown state becomes
 * "down" for a route and "invalid" for an instance. `truncate` shortens strings that are too long.
 */
export function toRouteReport(
	input: ReturnType<typeof routeBody>,
	truncate: (text: string | undefined) => string,
): RouteReport {
	const { Certificate: certificate } = input;
	const source = (["file", "local", "acme"] as const).find((each) => each === certificate?.Source) ?? "";
	const cause = routeCauses.find((each) => each === input.Cause);
	const [Since, ServedAt] = [normalizeTime(input.Since), normalizeTime(input.ServedAt)];

	return {
		Address: truncate(input.Address),
		Service: truncate(input.Service),
		...(input.Project && { Project: truncate(input.Project) }),
		...(input.Port ? { Port: input.Port } : {}),
		State: (["ok", "degraded", "refused"] as const).find((state) => state === input.State) ?? "down",
		Ready: input.Ready ?? 0,
		Total: input.Total ?? 0,
		Problems: (input.Problems ?? []).map(truncate),
		...(cause && { Cause: cause }),
		...(input.IsHanging && { IsHanging: true }),
		...(input.FailingClients && { FailingClients: input.FailingClients.slice(0, failingClientsMin).map(truncate) }),
		...(Since && { Since }),
		...(ServedAt && { ServedAt }),
		...(input.Warnings && { Warnings: input.Warnings.map(truncate) }),
		Options: (input.Options ?? []).map(truncate),
		...(certificate && { Certificate: { Source: source, NotAfter: truncate(certificate.NotAfter) } }),
		Traffic: toRouteTraffic(input.Traffic),
		Instances: (input.Instances ?? []).map(
			(each): RouteInstanceReport => ({
				ID: truncate(each.ID),
				Node: truncate(each.Node),
				Address: truncate(each.Address),
				State: (["ready", "draining", "critical"] as const).find((state) => state === each.State) ?? "invalid",
				...(each.Reachable === undefined ? {} : { Reachable: each.Reachable }),
				...(each.Ejected && { Ejected: true }),
				...toWayField(each.Way),
				Problem: truncate(each.Problem),
				Traffic: toRouteTraffic(each.Traffic),
			}),
		),
	};
}

/** Converts a time to ISO 8601 in UTC, so that times can be compared as strings. */
function normalizeTime(input: string | undefined): string | undefined {
	const timeMs = Date.parse(input ?? "");
	return Number.isNaN(timeMs) ? undefined : new Date(timeMs).toISOString();
}

/**
 * Returns the `Way` field, which says by which network path the balancer reaches the instance. An unknown value is
 * omitted.
 */
function toWayField(input: string | undefined): Pick<RouteInstanceReport, "Way"> {
	const Way = (["local", "linked", "published", "down"] as const).find((each) => each === input);
	return Way === undefined ? {} : { Way };
}

function toRouteTraffic(input: ReturnType<typeof trafficBody> = {}): RouteTraffic {
	const { Requests = 0, Errors = 0, RequestsPerSecond = 0, ErrorsPerSecond = 0, ClientErrors, Open, MeanMs } = input;
	return {
		Requests,
		Errors,
		RequestsPerSecond,
		ErrorsPerSecond,
		...(ClientErrors && { ClientErrors }),
		...(Open && { Open }),
		...(MeanMs !== undefined && { MeanMs }),
	};
}
