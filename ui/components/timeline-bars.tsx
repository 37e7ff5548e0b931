import { computed, signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { Timeline, TimelineEntry } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import { type Ejections, useEjectionPeriods } from "../api/incidents.ts";
import { interruption, staleness } from "../api/live.ts";
import { ejectionOf } from "../api/situation.ts";
import { chosenRange, ranges, readTimeline } from "../api/timeline.ts";
import { withShortDefaultReason } from "../cause.ts";
import { withEjection } from "../ejections.ts";
import { type State, stateOfCheck } from "../health.ts";
import { buildCells, buildSpans, findLeaderlessSpans, overlay, type Range, type Span } from "../spans.ts";
import { capitalize } from "../words.ts";
import { type Check, worstReason } from "./checks.tsx";
import { Segments } from "./choices.tsx";
import { Reason, stateLabels } from "./state.tsx";
import { formatAge, formatTime, now, withPlannedDrainTime } from "./time.tsx";

// Draws the health history of an instance or check as a row of bars, each of which covers a few minutes. The page calls
// `useTimelineHistory` once to load the changes, and all components in this file share the result.

type Checks = Parameters<typeof buildSpans>[0];

/** An instance with all its checks, or with an empty ID a node with its own. */
interface Subject {
	readonly node: string;
	readonly ID: string;
	readonly CreateIndex: number;
	readonly checks: Checks;
}

const keyOf = (node: string, id: string) => `${node}\t${id}`;

interface History {
	readonly entries: readonly TimelineEntry[];
	/** The checks at the time of the read. A later state has no entry yet, and would seem to have always applied. */
	readonly checks: ReadonlyMap<string, Checks>;
	readonly leaderless: readonly Span[];
	readonly readAtMs: number;
	/** The start of the period that the entries cover. Earlier states are unknown. */
	readonly knownFromMs: number;
}

const readHistory = signal<History | undefined>(undefined);
/** The ejections that the bars show. If they are unknown, the bars show only checks. */
const loadedEjections = signal<Ejections | undefined>(undefined);
/** The changes that the bars on the page show. They wait for the ejections, without which they could be too green. */
const loadedHistory = computed(() => loadedEjections.value && readHistory.value);

/**
 * The maximum number of entries that the agent returns in one response. If there are more, only the newest are read,
 * and the oldest bars show no data.
 */
const changesMax = 1000;
const minuteMs = 60_000;

/**
 * Loads the changes of a service or node once for all the bars on its page. They are reread when a status of the
 * `subjects` changes, or an instance is registered again.
 */
export function useTimelineHistory(kind: "service" | "node", name: string, subjects: readonly Subject[]): void {
	const { minutes } = chosenRange();
	const statuses = subjects
		.flatMap(({ checks }) => checks)
		.map((check) => `${check.CheckID} ${stateOfCheck(check)}`)
		.join("\n");
	const registrations = subjects.map(({ CreateIndex }) => CreateIndex).join();

	useEffect(() => {
		const controller = new AbortController();
		const read = (query: Readonly<Record<string, string>>) =>
			readTimeline({ ...query, since: `${minutes}m`, limit: String(changesMax) }, controller.signal);
		Promise.all([read({ [kind]: name, kind: "check,service,node" }), read({ kind: "leader" })]).then(
			([own, leaders]) => {
				const leaderless = findLeaderlessSpans(leaders.value.Entries);
				readHistory.value = { ...toHistory(own.value, subjects, minutes), leaderless };
			},
			// The page already reports that the agent is unreachable. Without changes, no bars are drawn.
			() => {},
		);
		return () => controller.abort();
	}, [kind, name, minutes, statuses, registrations, interruption.value === undefined]);

	const ejections = useEjectionPeriods(minutes);
	useEffect(() => {
		loadedEjections.value = ejections;
		// The bars end at `now`, which may be up to a minute before the latest ejection.
		now.value = Date.now();
	}, [ejections]);

	// Clear the history when the user leaves the page, so that the next page does not draw it.
	useEffect(
		() => () => {
			readHistory.value = undefined;
		},
		[kind, name],
	);
}

function toHistory(
	{ HistorySince: since, Next: next, Entries: entries }: Timeline,
	subjects: readonly Subject[],
	minutes: number,
): Omit<History, "leaderless"> {
	const readAtMs = Date.now();
	// If the response was truncated, it covers only the time since its oldest entry. Otherwise, it covers everything
	// since the agent began to record changes.
	const coveredSince = next === undefined ? since : entries.at(-1)?.Time;
	const knownFromMs = Math.max(
		readAtMs - minutes * minuteMs,
		coveredSince === undefined ? readAtMs : Date.parse(coveredSince),
	);
	const checks = new Map(subjects.map(({ node, ID, checks }) => [keyOf(node, ID), checks]));
	return { entries, checks, readAtMs, knownFromMs };
}

/** Returns the changes that the page has read for its bars, newest first. */
export function loadedChanges(): readonly TimelineEntry[] {
	return readHistory.value?.entries ?? [];
}

const loadedChecks = (node: string, id: string) => readHistory.value?.checks.get(keyOf(node, id)) ?? [];

/** Returns the states of some checks over time, oldest first. */
function spansForChecks(checks: Checks, entries: readonly TimelineEntry[]): readonly Span[] {
	const history = loadedHistory.value;
	if (history === undefined) return [];
	const { fromMs, toMs } = timeRange(history);
	const spans = buildSpans(checks, entries, { fromMs: Math.max(fromMs, history.knownFromMs), toMs });
	return history.leaderless.reduce(overlay, spans);
}

export function spansOfInstance(service: string, node: string, id: string): readonly Span[] {
	// The checks of the node have no service ID, and affect every instance.
	const isRelevant = ({ Kind, Node, ServiceID = id }: TimelineEntry) =>
		Kind !== "node" && Node === node && ServiceID === id;
	const ofChecks = spansForChecks(loadedChecks(node, id), loadedChanges().filter(isRelevant));

	const name = shortInstanceName({ ID: id, Node: node });
	const recorded = loadedEjections.value === "unknown" ? [] : (loadedEjections.value ?? []);
	const spans = recorded
		.filter((each) => each.service === service && each.names.includes(name))
		.reduce(withEjection, ofChecks);

	// The leader records an ejection only after some seconds.
	const lastMs = spans.at(-1)?.toMs;
	if (lastMs === undefined || ejectionOf(node, id) === undefined) return spans;
	return withEjection(spans, { service, names: [name], fromMs: lastMs - 1, toMs: lastMs, reason: "" });
}

/** Returns the states of one of a node's own checks. The page has read only the changes of that node. */
export function spansOfNodeCheck(node: string, id: string): readonly Span[] {
	const entries = loadedChanges().filter(({ Kind, CheckID }) => Kind === "node" || CheckID === id);
	const withOnlyThis = (entry: TimelineEntry) => {
		const status = entry.Checks?.[id];
		return { ...entry, Checks: status === undefined ? {} : { [id]: status } };
	};
	const checks = loadedChecks(node, "").filter(({ CheckID }) => CheckID === id);
	return spansForChecks(checks, entries.map(withOnlyThis));
}

const cellCount = 30;

/** Draws states over time. Worse states have taller bars, so that they can be told apart without colour. */
export function Bars({ spans }: { readonly spans: readonly Span[] }) {
	const history = loadedHistory.value;
	if (history === undefined) return null;
	const range = timeRange(history);

	return (
		<>
			<span class="strip" aria-hidden="true">
				{buildCells(spans, range, cellCount).map((span, at) => (
					<i key={at} class={span?.state ?? "none"} title={span && describeSpan(span, range.toMs)} />
				))}
			</span>
			<ul class="hidden">
				{spans.flatMap((span) =>
					span.state === undefined ? [] : <li key={span.fromMs}>{describeSpan(span, range.toMs)}</li>,
				)}
			</ul>
		</>
	);
}

interface CurrentStateProps {
	readonly state: State;
	readonly checks: readonly Check[];
	readonly spans: readonly Span[];
	/** Why a balancer has ejected the instance. */
	readonly ejection?: string | undefined;
}

const problemNouns = {
	critical: "a failure",
	ejected: "an ejection",
	warning: "a warning",
	maintenance: "maintenance",
	absent: "a gap",
} as const;
const spanLabels = { ...stateLabels, absent: "Not registered" };

function isProblem(state: Span["state"]): state is keyof typeof problemNouns {
	return state !== undefined && Object.hasOwn(problemNouns, state);
}

/** Shows the current state or its cause, and how long it has lasted: `Healthy for 38 min, after maintenance`. */
export function CurrentState({ state, checks, spans, ejection = "" }: CurrentStateProps) {
	if (staleness.value !== undefined) return <>Unknown since {formatTime(staleness.value.answeredAt)}</>;
	if (state === "ejected") return <Reason state={state} text={capitalize(ejection)} />;

	// Find the last span with a different state. If the history does not end in the current state, it is out of date, and
	// the duration is unknown.
	// An instance without checks has the bars of its node's checks.
	const shown = state === "none" ? "passing" : state;
	const previous = spans.at(-1)?.state === shown ? spans.findLast((span) => span.state !== shown) : undefined;
	const duration = previous === undefined ? "" : ` for ${formatAge(previous.toMs)}`;

	if (state === "maintenance") {
		return (
			<span class="why">
				In maintenance{duration}: <Reason state={state} text={worstReason(checks)} />
			</span>
		);
	}

	if (isProblem(state)) {
		return (
			<span class="why">
				<Reason state={state} text={worstReason(checks)} />
				{duration}
			</span>
		);
	}

	// Mention the previous state only if it was a problem. A start in between does not hide it.
	const cause =
		previous && spans.findLast((span) => span.fromMs <= previous.fromMs && span.state !== "starting")?.state;
	const text = stateLabels[state] + duration + (isProblem(cause) ? `, after ${problemNouns[cause]}` : "");
	return <span class="why">{text}</span>;
}

const legendStates = ["passing", "warning", "critical", "maintenance", "starting", "absent", "none"] as const;

export function Legend() {
	const showsEjections = Array.isArray(loadedEjections.value);
	return (
		<ul class="legend">
			<li>
				Each bar shows the worst {showsEjections ? "state" : "check"} in {chosenRange().minutes / cellCount} minutes.
			</li>
			{legendStates.map((state) => (
				<li key={state}>
					<span class="strip">
						<i class={state} />
					</span>
					{state === "none" ? "No data" : state === "maintenance" ? "Maintenance" : spanLabels[state]}
					{state === "warning" && showsEjections && " or ejected"}
				</li>
			))}
		</ul>
	);
}

/**
 * Returns the time range of the bars. It normally ends now, because the page rereads the changes whenever the status of
 * a check changes, so the last state still applies. While the connection is lost, the range ends at the time when it
 * was lost.
 */
function timeRange({ readAtMs }: History): Range {
	const toMs = Math.max(readAtMs, interruption.value?.answeredAt.getTime() ?? now.value);
	return { fromMs: toMs - chosenRange().minutes * minuteMs, toMs };
}

function describeSpan({ fromMs, toMs, state, reason }: Span, nowMs: number): string {
	const end = toMs === nowMs && interruption.value === undefined ? "now" : formatTime(toMs);
	const cause = reason === "" ? "" : `: ${withShortDefaultReason(withPlannedDrainTime(reason))}`;
	return `${spanLabels[state ?? "none"]} from ${formatTime(fromMs)} until ${end}${cause}`;
}

/** The time labels above the bars. */
export function TimeAxis() {
	const history = loadedHistory.value;
	if (history === undefined) return null;
	const { fromMs, toMs } = timeRange(history);

	return (
		<span class="axis">
			<span>{formatTime(fromMs)}</span>
			<span>{formatTime((fromMs + toMs) / 2)}</span>
			<span>{interruption.value === undefined ? "now" : formatTime(toMs)}</span>
		</span>
	);
}

/** Lets the user choose the time range, which is kept in the URL. */
export function TimeChoice() {
	return <Segments name="time" label="Time" options={ranges.map(({ value, label }) => [value, label])} />;
}
