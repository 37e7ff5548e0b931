import { groupBy } from "../lib/collections/group-by.ts";
import type { TimelineEntry } from "../protocol/api/index.ts";
import { type Incident, type IncidentEvent, parseIncidentNote } from "../protocol/routes/incidents.ts";
import { overlay, type Span } from "./spans.ts";

/** A period in which some instances of a service were ejected. `toMs` is infinite while it lasts. */
export interface EjectionPeriod extends Pick<Span, "fromMs" | "toMs" | "reason"> {
	readonly service: string | undefined;
	readonly names: readonly string[];
}

/**
 * Returns the ejections that the records of incidents show. `entries` are the changes to their keys, newest first.
 * `open` has the present values, because an entry for an incident's end appears only some time after that end.
 */
export function findEjectionPeriods(
	entries: readonly TimelineEntry[],
	open: ReadonlyMap<string, Incident>,
): readonly EjectionPeriod[] {
	const recorded = entries.toReversed().flatMap(({ Key = "", Note = "", Time }) => {
		const event = parseIncidentNote(Note);
		return event === undefined ? [] : { key: Key, event, time: Time, end: event.End?.Time };
	});
	const present = [...open].map(([key, event]) => ({ key, event, time: event.Since, end: event.EndedAt }));

	const periods: EjectionPeriod[] = [];
	for (const records of groupBy([...recorded, ...present], ({ key }) => key).values()) {
		let current: { readonly event: IncidentEvent; readonly fromMs: number } | undefined;
		let endedMs = 0;
		const close = (toMs: number) => {
			if (current !== undefined) periods.push(toPeriod(current.event, current.fromMs, toMs));
			current = undefined;
			endedMs = toMs;
		};

		for (const { event, time, end } of records) {
			// A relapse keeps the start of its incident, so it is dated by its record.
			const startMs = Date.parse(event.ChangedAt ?? event.Since);
			const fromMs = Math.max(startMs < endedMs ? Date.parse(time) : startMs, endedMs);
			const isSame = current?.event.Since === event.Since && current.event.ChangedAt === event.ChangedAt;

			if (!isSame) close(fromMs);
			current = { event, fromMs: current?.fromMs ?? fromMs };
			if (end !== undefined) close(Date.parse(end));
		}
		close(Number.POSITIVE_INFINITY);
	}
	return periods.filter(({ names, fromMs, toMs }) => names.length > 0 && fromMs < toMs);
}

function toPeriod({ Service, Ejected = [], HasBreaks }: IncidentEvent, fromMs: number, toMs: number): EjectionPeriod {
	return { service: Service, names: Ejected, fromMs, toMs, reason: HasBreaks ? "on and off" : "" };
}

/** Draws an ejection over the states in which the instance would have served, as `stateOfInstance` does for now. */
export function withEjection(spans: readonly Span[], { fromMs, toMs, reason }: EjectionPeriod): readonly Span[] {
	return overlay(spans, { fromMs, toMs, reason, state: "ejected" });
}
