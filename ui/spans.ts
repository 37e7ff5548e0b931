import { stateOfCheck as stateOfStatus, type TimelineEntry } from "../protocol/api/index.ts";
import type { CheckFacts } from "../protocol/api/instance-state.ts";
import { leaderlessSinceMs } from "../protocol/api/timeline.ts";
import { type State, severity, stateOfCheck } from "./health.ts";
import { isLoss } from "./situation.ts";

/** A period during which the state did not change. Times are in milliseconds since the Unix epoch. */
export interface Span {
	readonly fromMs: number;
	readonly toMs: number;
	/** `absent` after a deregistration. Undefined before the first registration, or if the state is not known. */
	readonly state: State | "absent" | undefined;
	/** The reason for the state, such as the first line of a check's output. */
	readonly reason: string;
}

export interface Range {
	readonly fromMs: number;
	readonly toMs: number;
}

/** The span of a single check, or of the checks of a registered object. */
type CheckSpan = Span & { readonly state: State | undefined };

/** The state of a check now, or when its instance or node was removed. */
interface Check extends CheckFacts {
	readonly Notes?: string;
}

/**
 * Returns the states of an instance, a node or a check over time, oldest first. `checks` are the current checks, and
 * `entries` are the changes to the checks and to the registration, newest first. Every registration keeps its own past,
 * and the time between two of them is an outage.
 */
export function buildSpans(checks: readonly Check[], entries: readonly TimelineEntry[], range: Range): readonly Span[] {
	const spans: Span[] = [];
	let toMs = range.toMs;
	let lastChecks: readonly Check[] | undefined = checks;
	let changes: TimelineEntry[] = [];

	// Adds the period that begins at `timeMs` before the later ones. Without a fixed state, the checks decide.
	const prepend = (timeMs: number, fixed?: Pick<Span, "state" | "reason">) => {
		const period = { fromMs: Math.min(Math.max(timeMs, range.fromMs), toMs), toMs };
		if (period.fromMs < toMs)
			spans.unshift(...(fixed ? [{ ...period, ...fixed }] : buildRegisteredSpans(lastChecks ?? [], changes, period)));
		toMs = period.fromMs;
	};

	for (const entry of entries) {
		const { Kind, Before, After, Time, FirstTime } = entry;
		if (Kind === "check") changes.push(entry);
		const isUpdate = Before !== undefined && After !== undefined && FirstTime === undefined;
		if (Kind === "check" || isUpdate) continue;

		const absence = isLoss(entry) ? ({ state: "critical", reason: `lost with ${entry.Node}` } as const) : absent;
		prepend(Date.parse(Time), After === undefined ? absence : undefined);
		if (FirstTime !== undefined) prepend(Date.parse(FirstTime), describeFlapping(entry));

		lastChecks = Before === undefined ? undefined : toChecks(entry);
		changes = [];
	}

	prepend(range.fromMs, lastChecks === undefined ? { state: undefined, reason: "" } : undefined);
	return spans;
}

/** Replaces the states in which an instance or node would have served, for the time of `period`. */
export function overlay(spans: readonly Span[], period: Span): readonly Span[] {
	return spans.flatMap((span): readonly Span[] => {
		const overlap = { fromMs: Math.max(span.fromMs, period.fromMs), toMs: Math.min(span.toMs, period.toMs) };
		const isServing = span.state === "passing" || span.state === "warning";
		if (!isServing || overlap.fromMs >= overlap.toMs) return [span];

		const parts = [
			{ ...span, toMs: overlap.fromMs },
			{ ...period, ...overlap },
			{ ...span, fromMs: overlap.toMs },
		];
		return parts.filter((part) => part.fromMs < part.toMs);
	});
}

/** Returns the long periods without a leader, in which the timeline could not record any failure. */
export function findLeaderlessSpans(entries: readonly TimelineEntry[]): readonly Span[] {
	return entries.flatMap((entry) => {
		const fromMs = leaderlessSinceMs(entry);
		if (fromMs === undefined) return [];
		return { fromMs, toMs: Date.parse(entry.Time), state: "unknown", reason: "nothing was recorded" } as const;
	});
}

const absent = { state: "absent", reason: "" } as const;

/** An entry with a first time summarizes many changes. That period is shown as a warning. */
function describeFlapping({ Changes }: TimelineEntry) {
	return { state: "warning", reason: `changed ${Changes} times` } as const;
}

/** Returns the checks that an instance or node had when it was removed. */
function toChecks({ Checks = {} }: TimelineEntry): readonly Check[] {
	return Object.entries(Checks).map(([CheckID, Status]) =>
		Status === "starting" ? { CheckID, Status: "critical", Starting: true } : { CheckID, Status },
	);
}

/**
 * Returns the states during one registration. The state at each moment is `maintenance` if a maintenance check existed
 * then, and otherwise the worst state of the checks. `checks` are those at the end of the range.
 */
function buildRegisteredSpans(
	checks: readonly Check[],
	entries: readonly TimelineEntry[],
	range: Range,
): readonly Span[] {
	const ids = new Set([...checks.map(({ CheckID: id }) => id), ...entries.flatMap(({ CheckID: id }) => id ?? [])]);
	const spansPerCheck = [...ids].map((id) =>
		buildCheckSpans(
			checks.find(({ CheckID }) => CheckID === id),
			entries.filter(({ CheckID }) => CheckID === id),
			range,
		),
	);

	// Cut the range wherever any check changes, so that each check has a single state between two boundaries.
	const times = [
		...new Set([range.fromMs, range.toMs, ...spansPerCheck.flat().flatMap(({ fromMs, toMs }) => [fromMs, toMs])]),
	];
	const boundaries = times.sort((a, b) => a - b);

	const spans: Span[] = [];
	for (const [index, fromMs] of boundaries.slice(0, -1).entries()) {
		const toMs = boundaries[index + 1] ?? fromMs;
		const overlapping = spansPerCheck.flatMap(
			(checkSpans) => checkSpans.find((span) => span.fromMs <= fromMs && toMs <= span.toMs) ?? [],
		);
		const { state, reason } = findWorstState(overlapping);

		// Extend the previous span if nothing has changed.
		const last = spans.at(-1);
		if (last?.state === state && last?.reason === reason) spans[spans.length - 1] = { ...last, toMs };
		else spans.push({ fromMs, toMs, state, reason });
	}

	return spans;
}

/**
 * Reconstructs the states of one check. Starts from its current state and walks back through its changes, so the result
 * is newest first. Periods in which the check did not exist get no span.
 */
function buildCheckSpans(
	current: Check | undefined,
	entries: readonly TimelineEntry[],
	{ fromMs, toMs }: Range,
): readonly CheckSpan[] {
	const spans: CheckSpan[] = [];
	let until = toMs;
	let state = current === undefined ? undefined : stateOfCheck(current);
	let reason = (current?.Output || current?.Notes || "").trim().split("\n", 1)[0] ?? "";

	// Records the span from `time` to `until`, and moves `until` back to the start of that span.
	const closeSpan = (time: number) => {
		const from = Math.max(time, fromMs);
		if (from < until && state !== undefined) spans.push({ fromMs: from, toMs: until, state, reason });
		until = Math.min(until, from);
	};

	for (const entry of entries) {
		const { CheckID: id = "", Time: time, FirstTime: first, Before: before, Output: output } = entry;
		reason ||= output ?? "";
		closeSpan(Date.parse(time));

		if (first !== undefined) {
			({ state, reason } = describeFlapping(entry));
			closeSpan(Date.parse(first));
		}

		state = before == null ? undefined : stateOfStatus(id, before);
		if (entry.Starting === "before") state = "starting";
		reason = "";
	}

	closeSpan(fromMs);
	return spans;
}

/** Returns the state and reason of the worst span. Maintenance takes precedence over all other states. */
function findWorstState(spans: readonly CheckSpan[]): Pick<Span, "state" | "reason"> {
	const maintenance = spans.find(({ state }) => state === "maintenance");
	const [worst] = spans.toSorted((a, b) => severity[a.state ?? "none"] - severity[b.state ?? "none"]);
	const { state, reason } = maintenance ?? worst ?? { state: undefined, reason: "" };
	return { state, reason: state === "passing" || state === "starting" ? "" : reason };
}

/**
 * Divides a range into `count` cells of equal length, and returns the span with the worst state in each. A cell without
 * a known state is undefined.
 */
export function buildCells(
	spans: readonly Span[],
	{ fromMs, toMs }: Range,
	count: number,
): readonly (Span | undefined)[] {
	const cellMs = (toMs - fromMs) / count;
	// A short start must not hide the minutes in which the instance was healthy.
	const ranks = { ...severity, absent: severity.ejected, starting: Number.MAX_SAFE_INTEGER };
	const rank = ({ state = "none" }: Span) => ranks[state];
	const worstFirst = spans.filter(({ state }) => state !== undefined).sort((a, b) => rank(a) - rank(b));

	return Array.from({ length: count }, (_, at) =>
		worstFirst.find((span) => span.fromMs < fromMs + (at + 1) * cellMs && span.toMs > fromMs + at * cellMs),
	);
}
