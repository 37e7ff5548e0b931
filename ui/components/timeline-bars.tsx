import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { Timeline, TimelineEntry } from "../../protocol/api/index.ts";
import { shortInstanceName } from "../../protocol/catalog/instance-name.ts";
import { useEjectionPeriods } from "../api/incidents.ts";
import { interruption, staleness } from "../api/live.ts";
import { chosenRange, ranges, readTimeline } from "../api/timeline.ts";
import { withShortDefaultReason } from "../cause.ts";
import { type EjectionPeriod, withEjection } from "../ejections.ts";
import { type State, stateOfCheck } from "../health.ts";
import { buildCells, buildSpans, type Range, type Span } from "../spans.ts";
import { capitalize } from "../words.ts";
import { type Check, worstReason } from "./checks.tsx";
import { Segments } from "./choices.tsx";
import { Reason, stateLabels } from "./state.tsx";
import { formatAge, formatTime, now, withDrainTime } from "./time.tsx";

// Draws the health history of an instance or check as a row of bars, each of which covers a few minutes. The page calls
// `useTimelineHistory` once to load the changes, and all components in this file share the result.

type Checks = Parameters<typeof buildSpans>[0];

interface History {
	readonly entries: readonly TimelineEntry[];
	readonly readAtMs: number;
	/** The start of the period that the entries cover. Earlier states are unknown. */
	readonly knownFromMs: number;
}

/** The changes that the bars on the page show. */
const loadedHistory = signal<History | undefined>(undefined);
/** The ejections that the bars show. Undefined if they are unknown, in which case the bars show only checks. */
const loadedEjections = signal<readonly EjectionPeriod[] | undefined>(undefined);

/**
 * The maximum number of entries that the agent returns in one response. If there are more, only the newest are read,
 * and the oldest bars show no data.
 */
const changesMax = 1000;
const minuteMs = 60_000;

/**
 * Loads the changes of a service or node once for all the bars on its page. Pass the checks and the instances that the
 * page shows, so that the changes are reread when a status changes, or an instance is registered again.
 */
export function useTimelineHistory(
	kind: "service" | "node",
	name: string,
	checks: Checks,
	instances: readonly { readonly CreateIndex: number }[],
): void {
	const { minutes } = chosenRange();
	const statuses = checks.map((check) => `${check.CheckID} ${stateOfCheck(check)}`).join("\n");
	const registrations = instances.map(({ CreateIndex }) => CreateIndex).join();

	useEffect(() => {
		const controller = new AbortController();
		const query = { [kind]: name, kind: "check,service,node", since: `${minutes}m`, limit: String(changesMax) };
		readTimeline(query, controller.signal).then(
			({ value }) => {
				loadedHistory.value = toHistory(value, minutes);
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
			loadedHistory.value = undefined;
		},
		[kind, name],
	);
}

function toHistory({ HistorySince: since, Next: next, Entries: entries }: Timeline, minutes: number): History {
	const readAtMs = Date.now();
	// If the response was truncated, it covers only the time since its oldest entry. Otherwise, it covers everything
	// since the agent began to record changes.
	const coveredSince = next === undefined ? since : entries.at(-1)?.Time;
	const knownFromMs = Math.max(
		readAtMs - minutes * minuteMs,
		coveredSince === undefined ? readAtMs : Date.parse(coveredSince),
	);
	return { entries, readAtMs, knownFromMs };
}

/** Returns the changes that the page has read for its bars, newest first. */
export function loadedChanges(): readonly TimelineEntry[] {
	return loadedHistory.value?.entries ?? [];
}

/** Returns the states of some checks over time, oldest first. */
function spansForChecks(checks: Checks, entries: readonly TimelineEntry[]): readonly Span[] {
	const history = loadedHistory.value;
	if (history === undefined) return [];
	const { fromMs, toMs } = timeRange(history);
	return buildSpans(checks, entries, { fromMs: Math.max(fromMs, history.knownFromMs), toMs });
}

export function spansOfInstance(service: string, node: string, id: string, checks: Checks): readonly Span[] {
	// The checks of the node have no service ID, and affect every instance.
	const isRelevant = ({ Kind, Node, ServiceID = id }: TimelineEntry) =>
		Kind !== "node" && Node === node && ServiceID === id;
	const ofChecks = spansForChecks(checks, loadedChanges().filter(isRelevant));

	const name = shortInstanceName({ ID: id, Node: node });
	const ejections = loadedEjections.value?.filter((each) => each.service === service && each.names.includes(name));
	return (ejections ?? []).reduce(withEjection, ofChecks);
}

/** Returns the states of one of a node's own checks. The page has read only the changes of that node. */
export function spansOfNodeCheck(check: Checks[number]): readonly Span[] {
	const entries = loadedChanges().filter(({ Kind, CheckID }) => Kind === "node" || CheckID === check.CheckID);
	const withOnlyThis = (entry: TimelineEntry) => {
		const status = entry.Checks?.[check.CheckID];
		return { ...entry, Checks: status === undefined ? {} : { [check.CheckID]: status } };
	};
	return spansForChecks([check], entries.map(withOnlyThis));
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
	const showsEjections = loadedEjections.value !== undefined;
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
	const cause = reason === "" ? "" : `: ${withShortDefaultReason(withDrainTime(reason))}`;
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
