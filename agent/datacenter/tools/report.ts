import type { Steps } from "../../../lib/async/steps.ts";
import { DiscoError } from "../../../lib/errors.ts";
import {
	anything,
	bodyLimits,
	boolean,
	decodeBody,
	integer,
	listOf,
	objectOf,
	parseBody,
	text,
} from "../../../lib/json/index.ts";
import type {
	Announcement,
	ComposeContainer,
	Consumer,
	KeptParts,
	ReceivedAnnouncement,
	Tool,
	ToolChange,
	TraceStepName,
	Use,
} from "../../../protocol/api/index.ts";
import { leftOutMax } from "../../../protocol/api/index.ts";
import { applyUpdate, changesMax, keptSize } from "../../../protocol/tools/state-update.ts";
import { domainsBody, toDomainsReport } from "./announced-domains.ts";
import { routeBody, toRouteReport } from "./announced-routes.ts";

/** A client of one agent, as the agent has seen it. Times are in milliseconds since the Unix epoch. */
export interface SeenClient extends Pick<Consumer, "Kind" | "Client" | "ClientID" | "Host" | "Address" | "Request"> {
	readonly Use: Use;
	readonly SinceMs: number;
	readonly LastSeenMs: number;
}

/** The clients and tools of one agent, which it reports to the leader. */
export interface ToolReport {
	readonly Node: string;
	readonly Clients: readonly SeenClient[];
	readonly Tools: readonly Tool[];
	/** When the report was sent, by the agent's clock. Older agents omit it. */
	readonly SentMs?: number | undefined;
}

/** A report as the leader receives it. */
export interface ReceivedReport extends Omit<ToolReport, "Clients" | "Tools"> {
	/** In an update, each tool's `Kept` refers to the tool at the same position in the previous report. */
	readonly Tools: readonly (Tool & { readonly Kept?: KeptParts })[];
	/** The `SentMs` of the report that this one updates. Undefined if this report is complete. */
	readonly Updates: number | undefined;
	/** Undefined if the report contains only tools, in which case the previously reported clients are kept. */
	readonly Clients: ToolReport["Clients"] | undefined;
	/** How long the leader keeps listing the report's tools. */
	readonly ToolsValidMs: number | undefined;
}

const kinds: readonly Use["Kind"][] = ["service", "node", "key", "prefix"];

/**
 * Parses the service, node, key or prefix whose consumers another agent is querying. Fails with `CONSUMERS_INVALID`.
 */
export function parseSubject(kind: string, name: string): Use {
	const known = kinds.find((each) => each === kind);
	if (known === undefined)
		throw new DiscoError("CONSUMERS_INVALID", `invalid kind "${kind}"; expected service, node, key or prefix`);
	return { Kind: known, Name: name };
}

/** The maximum size of an announcement in bytes. */
export const announcementBytesMax = 256 * 1024;
/** The maximum length of a string in a report. Longer strings are truncated. */
const textMax = 1_000;
/** Maximum length of a file's diff. */
const diffMax = 16_000;
/** The maximum number of problems per tool. The rest are dropped. */
const problemsMax = 20;

const useBody = objectOf(
	{ Kind: text, Name: text, Tag: text, OtherTags: listOf(text), Selector: text, Statuses: text },
	{ ignoreUnknown: true },
);

const instanceBody = objectOf({ Service: text, ID: text }, { ignoreUnknown: true });
const problemBody = objectOf(
	{ Code: text, Text: text, Advice: text, Container: text, Instances: listOf(instanceBody), Peer: text, Job: text },
	{ ignoreUnknown: true },
);

const fileBody = objectOf(
	{
		Name: text,
		Destination: text,
		State: text,
		WaitsFor: listOf(text),
		Uses: listOf(useBody),
		LeftOut: listOf(objectOf({ Node: text, ID: text, Reason: text, Selector: text }, { ignoreUnknown: true })),
		NamesServices: boolean,
		IsUnknown: boolean,
		IsHeldBack: boolean,
		HasProxyProblem: boolean,
		ChangedAt: text,
		Cause: text,
		Error: text,
		Diff: text,
	},
	{ ignoreUnknown: true },
);

const changeBody = objectOf(
	{
		Service: text,
		Instance: text,
		Target: text,
		Since: integer,
		Index: integer,
		Steps: listOf(objectOf({ Name: text, StartUs: integer, EndUs: integer }, { ignoreUnknown: true })),
	},
	{ ignoreUnknown: true },
);

const containerBody = objectOf(
	{
		Name: text,
		Project: text,
		Service: text,
		Image: text,
		Settings: text,
		CreatedMs: integer,
		SharedNames: listOf(text),
	},
	{ ignoreUnknown: true },
);

const keptBody = objectOf(
	{ ChangesStart: integer, ChangesCount: integer, Uses: listOf(integer) },
	{ ignoreUnknown: true },
);

const announcementFields = {
	Name: text,
	ID: text,
	Host: text,
	Version: text,
	StartedAt: text,
	Ready: boolean,
	Summary: text,
	Files: listOf(fileBody),
	Problems: listOf(problemBody),
	Changes: listOf(changeBody),
	Routes: listOf(routeBody),
	RoutesLeftOut: integer,
	Domains: domainsBody,
	Containers: listOf(containerBody),
	SaysGoodbye: boolean,
	IsRestarting: boolean,
	Configuration: text,
	HasExited: boolean,
	Clock: integer,
	ValidMs: integer,
	Updates: integer,
	Kept: keptBody,
};

/** The body of `PUT /v1/disco/announce`. Newer tools may send more fields. */
export const announcementBody = objectOf(announcementFields, { ignoreUnknown: true });

const clientBody = objectOf(
	{
		Kind: text,
		Client: text,
		ClientID: text,
		Host: text,
		Address: text,
		Request: text,
		Use: useBody,
		SinceMs: integer,
		LastSeenMs: integer,
	},
	{ ignoreUnknown: true },
);

const toolBody = objectOf({ ...announcementFields, Node: text, Address: text }, { ignoreUnknown: true });

/**
 * A list whose elements are left undecoded. `decodeReport` decodes them one by one, so that it can yield to the event
 * loop in between.
 */
const elements = listOf(anything);

const reportBody = objectOf(
	{
		Node: text,
		SentMs: integer,
		Updates: integer,
		ToolsValidMs: integer,
		Clients: elements,
		Tools: elements,
	},
	{ ignoreUnknown: true },
);

/** The maximum number of JSON values in a report. An agent's full list of clients uses about a quarter of this. */
const reportLimits = { ...bodyLimits, valuesMax: 1_048_576 };
/** The number of clients that are decoded before yielding to the event loop. */
const clientsPerStep = 512;

/**
 * Returns the message with which an agent confirms that the report it sent at `sentMs` is still current. The message is
 * deliberately not a valid report. A leader that does not have that report, or runs an older release, therefore rejects
 * it instead of storing it.
 */
export function encodeRenewal(sentMs: number | undefined): string {
	return `{"Tools":"unchanged since ${sentMs}"}`;
}

/** Decodes another agent's JSON report. Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`. */
export function* decodeReport(encoded: string): Steps<ReceivedReport> {
	const input = decodeBody(yield* parseBody(encoded, reportLimits), reportBody);

	const clients: ToolReport["Clients"][number][] = [];
	for (const each of input.Clients ?? []) {
		clients.push(toSeenClient(clientBody(each, `Clients[${clients.length}]`)));
		if (clients.length % clientsPerStep === 0) yield;
	}

	const tools: ReceivedReport["Tools"][number][] = [];
	for (const each of input.Tools ?? []) {
		tools.push(decodeTool(each, `Tools[${tools.length}]`));
		if (encoded.length > smallLengthMax) yield;
	}

	const { SentMs: sentMs } = input;
	return {
		Node: truncateText(input.Node),
		Clients: input.Clients && clients,
		ToolsValidMs: input.ToolsValidMs,
		Tools: tools,
		SentMs: sentMs,
		Updates: input.Updates,
	};
}

/** Fails with `JSON_FIELD_INVALID`. */
export function decodeTool(...field: Parameters<typeof toolBody>): ReceivedReport["Tools"][number] {
	const tool = toolBody(...field);
	return { ...toAnnouncement(tool), Node: truncateText(tool.Node), Address: truncateText(tool.Address) };
}

/** If a report is no longer than this, its tools are decoded without yielding to the event loop. */
const smallLengthMax = 64 * 1024;

function toSeenClient(client: ReturnType<typeof clientBody>): ToolReport["Clients"][number] {
	return {
		Kind: client.Kind === "dns" ? "dns" : "watch",
		Client: truncateText(client.Client),
		ClientID: truncateText(client.ClientID),
		Host: truncateText(client.Host),
		Address: truncateText(client.Address),
		Request: truncateText(client.Request),
		Use: toUse(client.Use),
		SinceMs: client.SinceMs ?? 0,
		LastSeenMs: client.LastSeenMs ?? 0,
	};
}

/** Fills in defaults for a decoded announcement, and truncates strings that are too long. */
export function toAnnouncement(input: ReturnType<typeof announcementBody>): ReceivedAnnouncement {
	return {
		Name: truncateText(input.Name),
		ID: truncateText(input.ID),
		Host: truncateText(input.Host),
		Version: truncateText(input.Version),
		StartedAt: truncateText(input.StartedAt),
		Ready: input.Ready ?? false,
		Summary: truncateText(input.Summary),
		Files: (input.Files ?? []).map((each) => ({
			Name: truncateText(each.Name),
			Destination: truncateText(each.Destination),
			State: toFileState(each.State),
			...(each.IsUnknown && { IsUnknown: true }),
			...(each.IsHeldBack && { IsHeldBack: true }),
			...(each.HasProxyProblem && { HasProxyProblem: true }),
			WaitsFor: (each.WaitsFor ?? []).map(truncateText),
			Uses: (each.Uses ?? []).map(toUse),
			...(each.LeftOut && {
				LeftOut: each.LeftOut.slice(0, leftOutMax).map(({ Node, ID, Reason, Selector }) => ({
					Node: truncateText(Node),
					ID: truncateText(ID),
					Reason: truncateText(Reason),
					...(Selector && { Selector: truncateText(Selector) }),
				})),
			}),
			...(each.NamesServices && { NamesServices: true }),
			ChangedAt: truncateText(each.ChangedAt),
			Cause: truncateText(each.Cause),
			Error: truncateText(each.Error),
			Diff: (each.Diff ?? "").slice(0, diffMax),
		})),
		...(input.Problems && {
			Problems: input.Problems.slice(0, problemsMax).map(({ Code, Text, Advice, Container, Instances, Peer, Job }) => ({
				Code: truncateText(Code),
				Text: truncateText(Text),
				...(Advice && { Advice: truncateText(Advice) }),
				...(Container && { Container: truncateText(Container) }),
				...(Peer && { Peer: truncateText(Peer) }),
				...(Job && { Job: truncateText(Job) }),
				...(Instances && {
					Instances: Instances.slice(0, problemsMax).map(({ Service, ID }) => ({
						Service: truncateText(Service),
						ID: truncateText(ID),
					})),
				}),
			})),
		}),
		...(input.Changes === undefined ? {} : { Changes: input.Changes.slice(-changesMax).map(toToolChange) }),
		...(input.Routes && {
			Routes: input.Routes.map((route) => toRouteReport(route, truncateText)),
			RoutesLeftOut: input.RoutesLeftOut ?? 0,
		}),
		...(input.Domains && { Domains: toDomainsReport(input.Domains, truncateText) }),
		...(input.Containers && { Containers: input.Containers.map(toComposeContainer) }),
		...(input.SaysGoodbye && { SaysGoodbye: true }),
		...(input.IsRestarting && { IsRestarting: true }),
		...(input.Configuration && { Configuration: truncateText(input.Configuration) }),
		...(input.HasExited && { HasExited: true }),
		...(input.Clock === undefined ? {} : { Clock: input.Clock }),
		...(input.ValidMs === undefined ? {} : { ValidMs: input.ValidMs }),
		...(input.Updates === undefined ? {} : { Updates: input.Updates }),
		...(input.Kept && { Kept: toKeptParts(input.Kept) }),
	};
}

function toComposeContainer(input: ReturnType<typeof containerBody>): ComposeContainer {
	return {
		Name: truncateText(input.Name),
		Project: truncateText(input.Project),
		Service: truncateText(input.Service),
		Image: truncateText(input.Image),
		Settings: truncateText(input.Settings),
		CreatedMs: input.CreatedMs ?? 0,
		...(input.SharedNames && { SharedNames: input.SharedNames.slice(0, problemsMax).map(truncateText) }),
	};
}

function toKeptParts({ ChangesStart = 0, ChangesCount = 0, Uses = [] }: ReturnType<typeof keptBody>): KeptParts {
	return { ChangesStart, ChangesCount, Uses };
}

const stepNames: readonly TraceStepName[] = ["event", "register", "raft", "watch", "render", "command", "runtime"];

/** Converts a change that a tool has traced. Steps with an unknown name or impossible times are dropped. */
function toToolChange(input: ReturnType<typeof changeBody>): ToolChange {
	return {
		Service: truncateText(input.Service),
		Instance: truncateText(input.Instance),
		Target: truncateText(input.Target),
		Since: input.Since ?? 0,
		Index: input.Index ?? 0,
		Steps: (input.Steps ?? []).slice(0, stepNames.length).flatMap((step) => {
			const name = stepNames.find((each) => each === step.Name);
			const { StartUs: start = 0, EndUs: end = 0 } = step;
			return name === undefined || start <= 0 || end < start ? [] : [{ Name: name, StartUs: start, EndUs: end }];
		}),
	};
}

/** The most that two clocks drift apart from one message to the next. The estimate may grow by this much each time. */
const driftMs = 1;
/**
 * No message is in transit for this long, so a larger jump in the measured difference means that one of the clocks was
 * set.
 */
const messageMsMax = 1_000;

/**
 * Estimates the difference between our clock and a sender's. Each measurement includes the message's transit time, so
 * the smallest one is the most accurate. `previousMs` is the previous estimate.
 */
export function estimateClockOffset(previousMs: number | undefined, sentMs: number | undefined, nowMs: number): number {
	if (sentMs === undefined) return 0;
	const measuredMs = nowMs - sentMs;
	if (previousMs === undefined) return measuredMs;

	const wasClockSet = measuredMs - previousMs > messageMsMax;
	return wasClockSet ? measuredMs : Math.min(measuredMs, previousMs + driftMs);
}

/** Shifts the times of changes by the difference between two clocks. */
export function shiftChanges(changes: readonly ToolChange[], offsetMs: number): readonly ToolChange[] {
	if (offsetMs === 0) return changes;
	const offsetUs = Math.round(offsetMs * 1000);
	return changes.map((each) => ({
		...each,
		Steps: each.Steps.map((step) => ({ ...step, StartUs: step.StartUs + offsetUs, EndUs: step.EndUs + offsetUs })),
	}));
}

/**
 * Completes the update of a tool with the parts that it keeps from `previous`. Returns undefined if `previous` does not
 * have them, or if they exceed the size of an announcement, so that a series of updates cannot add up without limit.
 */
export function completeTool(
	previous: Tool,
	update: Tool,
	kept: KeptParts,
): { readonly tool: Tool; readonly keptSize: number } | undefined {
	const tool = applyUpdate(previous, update, kept);
	if (tool === undefined || (tool.Changes?.length ?? 0) > changesMax) return undefined;

	const size = keptSize(previous, kept);
	return size > announcementBytesMax ? undefined : { tool, keptSize: size };
}

export function truncateText(value: string | undefined): string {
	// A slice keeps the whole original string in memory, so force a copy by concatenating first.
	return ` ${(value ?? "").slice(0, textMax)}`.slice(1);
}

function toUse(input: ReturnType<typeof useBody> | undefined): Use {
	return {
		Kind: kinds.find((kind) => kind === input?.Kind) ?? "key",
		Name: truncateText(input?.Name),
		...(input?.Tag && { Tag: truncateText(input.Tag) }),
		...(input?.OtherTags && { OtherTags: input.OtherTags.map(truncateText) }),
		...(input?.Selector && { Selector: truncateText(input.Selector) }),
		...(input?.Statuses && { Statuses: truncateText(input.Statuses) }),
	};
}

function toFileState(input: string | undefined): Announcement["Files"][number]["State"] {
	return input === "rendered" || input === "failed" || input === "stale" ? input : "waiting";
}
