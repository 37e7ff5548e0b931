import { DiscoError } from "../../../lib/errors.ts";
import { boolean, listOf, number, objectOf, text } from "../../../lib/json/index.ts";
import {
	type InstanceProbe,
	type InstanceTraffic,
	probeTokenLengthMax,
	type RouteTrafficDetail,
	type TrafficHistory,
	type TrafficQuestion,
	type TrafficSeries,
	trafficSubjectsMax,
} from "../../../protocol/api/index.ts";
import { noCounts } from "../../../protocol/traffic/index.ts";
import { truncateText } from "./report.ts";

// Decodes the traffic statistics that a load balancer reports, and validates queries for them. `InstanceTraffic` and
// the other result types document the fields.

/** Unknown fields are ignored, because a newer balancer may send more. */
const lenient = { ignoreUnknown: true };
const numbers = listOf(number);
const roles = ["serves", "waits", "held"] as const;

const countsBody = objectOf(Object.fromEntries(Object.keys(noCounts).map((name) => [name, number])), lenient);
const probeBody = objectOf(
	{ State: text, Status: number, RedirectedTo: text, IsLoop: boolean, Text: text, DurationMs: number },
	lenient,
);
const instanceBody = objectOf(
	{
		ID: text,
		Node: text,
		InRotation: boolean,
		Ejected: boolean,
		StandsBy: boolean,
		Reachable: boolean,
		Counts: countsBody,
		Departures: numbers,
		UploadedBytes: number,
		Probe: probeBody,
		Role: text,
	},
	lenient,
);
const seriesBody = objectOf(
	{ Requests: numbers, ClientErrors: numbers, Errors: numbers, GaveUp: numbers, MeanMs: numbers, Open: numbers },
	lenient,
);
const historyBody = objectOf(
	{
		StartMs: number,
		EndMs: number,
		StepMs: number,
		Total: seriesBody,
		Instances: listOf(objectOf({ Name: text, Series: seriesBody }, lenient)),
		Marks: listOf(objectOf({ TimeMs: number, Kind: text, Instance: text, Text: text }, lenient)),
	},
	lenient,
);

export const routeTrafficBody = objectOf(
	{
		Address: text,
		Project: text,
		Service: text,
		Instances: listOf(instanceBody),
		Counts: countsBody,
		IsLoading: boolean,
		IsHeld: boolean,
		History: historyBody,
	},
	lenient,
);

/** Converts a route in a balancer's response, with defaults for missing fields. */
export function toRouteTrafficDetail(input: ReturnType<typeof routeTrafficBody>): RouteTrafficDetail {
	const Instances = input.Instances?.map(
		({
			ID,
			Node,
			InRotation = false,
			Ejected = false,
			StandsBy,
			Reachable,
			Counts,
			Departures,
			UploadedBytes,
			Probe,
			Role,
		}): InstanceTraffic => ({
			ID: truncateText(ID),
			Node: truncateText(Node),
			InRotation,
			Ejected,
			...(StandsBy && { StandsBy }),
			...(Reachable !== undefined && { Reachable }),
			Counts: { ...noCounts, ...Counts },
			...(Departures && { Departures }),
			...(UploadedBytes !== undefined && { UploadedBytes }),
			...(Probe && { Probe: toInstanceProbe(Probe) }),
			...(Role !== undefined && { Role: roles.find((role) => role === Role) ?? "none" }),
		}),
	);

	return {
		Address: truncateText(input.Address),
		...(input.Project && { Project: truncateText(input.Project) }),
		Service: truncateText(input.Service),
		...(Instances && { Instances }),
		...(input.Counts && { Counts: { ...noCounts, ...input.Counts } }),
		...(input.IsLoading && { IsLoading: true }),
		...(input.IsHeld !== undefined && { IsHeld: input.IsHeld }),
		...(input.History && { History: toTrafficHistory(input.History) }),
	};
}

function toInstanceProbe(input: ReturnType<typeof probeBody>): InstanceProbe {
	const { State, Status, RedirectedTo, IsLoop, Text, DurationMs } = input;
	return {
		State: State === "works" || State === "responds" || State === "fails" ? State : "pending",
		...(Status !== undefined && { Status }),
		...(RedirectedTo && { RedirectedTo: truncateText(RedirectedTo) }),
		...(IsLoop && { IsLoop }),
		Text: truncateText(Text),
		...(DurationMs !== undefined && { DurationMs }),
	};
}

function toTrafficHistory(input: ReturnType<typeof historyBody>): TrafficHistory {
	const { StartMs = 0, EndMs = 0, StepMs = 0, Total, Instances = [], Marks = [] } = input;
	return {
		StartMs,
		EndMs,
		StepMs,
		Total: toTrafficSeries(Total),
		Instances: Instances.map(({ Name, Series }) => ({ Name: truncateText(Name), Series: toTrafficSeries(Series) })),
		Marks: Marks.flatMap(({ TimeMs = 0, Kind, Instance, Text }) =>
			Kind === "deployment" || Kind === "ejection" || Kind === "readmission"
				? { TimeMs, Kind, Instance: truncateText(Instance), Text: truncateText(Text) }
				: [],
		),
	};
}

function toTrafficSeries(input: ReturnType<typeof seriesBody> = {}): TrafficSeries {
	const { Requests = [], ClientErrors = [], Errors = [], GaveUp, MeanMs = [], Open = [] } = input;
	return { Requests, ClientErrors, Errors, ...(GaveUp && { GaveUp }), MeanMs, Open };
}

/** Validates the parameters of a traffic query. Fails with `JSON_FIELD_INVALID`. */
export function parseTrafficQuestion(
	Routes: readonly string[],
	Services: readonly string[],
	View: string,
	Probe?: string,
	Uploads = false,
): TrafficQuestion {
	if (View !== "counts" && View !== "summary" && View !== "history")
		throw new DiscoError("JSON_FIELD_INVALID", "Invalid value for view; use counts, summary or history");

	const subjectCount = Routes.length + Services.length;
	if (subjectCount === 0 || subjectCount > trafficSubjectsMax)
		throw new DiscoError("JSON_FIELD_INVALID", `Specify 1 to ${trafficSubjectsMax} routes and services in total`);

	if (Probe !== undefined && (Probe === "" || Probe.length > probeTokenLengthMax))
		throw new DiscoError("JSON_FIELD_INVALID", `Invalid value for probe; use 1 to ${probeTokenLengthMax} characters`);
	if (Probe !== undefined && View !== "counts")
		throw new DiscoError("JSON_FIELD_INVALID", "Invalid value for view; probe requires the counts view");

	return {
		Routes: Routes.map(truncateText),
		Services: Services.map(truncateText),
		View,
		...(Probe !== undefined && { Probe }),
		...(Uploads && { Uploads }),
	};
}
