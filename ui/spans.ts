import { stateOfCheck as stateOfStatus, type TimelineEntry } from "../lib/api/index.ts";
import type { CheckFacts } from "../lib/catalog/instance-state.ts";
import { type State, severity, stateOfCheck } from "./health.ts";

/** A period during which the state did not change. Times are in milliseconds since the Unix epoch. */
export interface Span {
	readonly fromMs: number;
	readonly toMs: number;
	/** Undefined if nothing existed, or if the state is not known. */
	readonly state: State | undefined;
	/** The reason for the state, such as the first line of a check's output. */
	readonly reason: string;
}

export interface Range {
	readonly fromMs: number;
	readonly toMs: number;
}

/** The current state of a check. */
interface Check extends CheckFacts {
	readonly Notes?: string;
}

/**
 * Returns the states of an instance or node over time, oldest first. The state at each moment is `maintenance` if a
 * maintenance check existed then, and otherwise the worst state of its checks. `checks` are the current checks, and
 * `entries` are the changes to the checks and to the registration, newest first.
 */
export function buildSpans(checks: readonly Check[], entries: readonly TimelineEntry[], range: Range): readonly Span[] {
	const ids = new Set([...checks.map(({ CheckID: id }) => id), ...entries.flatMap(({ CheckID: id }) => id ?? [])]);
	const start = Math.max(range.fromMs, findRegistrationMs(entries));

	const spansPerCheck = [...ids].map((id) => {
		const current = checks.find(({ CheckID }) => CheckID === id);
		return buildCheckSpans(
			current,
			entries.filter(({ CheckID }) => CheckID === id),
			{ fromMs: start, toMs: range.toMs },
		);
	});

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

/** Returns when the instance or node was registered, or 0 if that was before the oldest entry. */
function findRegistrationMs(entries: readonly TimelineEntry[]): number {
	const created = entries.find(
		({ Kind: kind, Before: before }) => (kind === "service" || kind === "node") && before === undefined,
	);
	return created === undefined ? 0 : Date.parse(created.Time);
}

/**
 * Reconstructs the states of one check. Starts from its current state and walks back through its changes, so the result
 * is newest first. Periods in which the check did not exist get no span.
 */
function buildCheckSpans(
	current: Check | undefined,
	entries: readonly TimelineEntry[],
	{ fromMs, toMs }: Range,
): readonly Span[] {
	const spans: Span[] = [];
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
		const { CheckID: id = "", Time: time, FirstTime: first, Changes: changes, Before: before, Output: output } = entry;
		reason ||= output ?? "";
		closeSpan(Date.parse(time));

		// An entry with a first time summarizes many changes of a flapping check. That period is shown as a warning.
		if (first !== undefined) {
			state = "warning";
			reason = `changed ${changes} times`;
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
function findWorstState(spans: readonly Span[]): Pick<Span, "state" | "reason"> {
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
	const rank = ({ state = "none" }: Span) => (state === "starting" ? Number.MAX_SAFE_INTEGER : severity[state]);
	const worstFirst = spans.filter(({ state }) => state !== undefined).sort((a, b) => rank(a) - rank(b));

	return Array.from({ length: count }, (_, at) =>
		worstFirst.find((span) => span.fromMs < fromMs + (at + 1) * cellMs && span.toMs > fromMs + at * cellMs),
	);
}
