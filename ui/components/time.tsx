import { signal } from "@preact/signals";
import { drainReasonPrefix } from "../../protocol/api/index.ts";

const minuteMs = 60_000;

/** The current time, updated every minute so that relative times stay correct. */
export const now = signal(Date.now());
setInterval(() => {
	now.value = Date.now();
}, minuteMs);

const plannedTicks = new Set<number>();

/** Updates `now` at a time within the next minute too, because a text changes then. */
function tickAt(timeMs: number): void {
	const waitMs = timeMs - Date.now();
	if (waitMs > minuteMs || plannedTicks.has(timeMs)) return;

	plannedTicks.add(timeMs);
	setTimeout(() => {
		plannedTicks.delete(timeMs);
		now.value = Math.max(timeMs, Date.now());
	}, waitMs);
}

type Moment = number | string | Date;

const timeOfDayFormat = new Intl.DateTimeFormat("en-GB", { timeStyle: "short" });
const dayFormat = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
const exactFormat = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "medium" });

/**
 * Formats the time of day, with the date unless it is today: `14:28`, `3 May 14:28`. The year is added unless it is the
 * current one.
 */
export function formatTime(moment: Moment): string {
	const [date, today] = [new Date(moment), new Date()];
	if (Number.isNaN(date.getTime())) return "";

	const year = date.getFullYear() === today.getFullYear() ? "" : ` ${date.getFullYear()}`;
	const datePrefix = date.toDateString() === today.toDateString() ? "" : `${dayFormat.format(date)}${year} `;
	return datePrefix + timeOfDayFormat.format(date);
}

export function formatExactTime(moment: Moment): string {
	return exactFormat.format(new Date(moment));
}

const drainPattern = new RegExp(`${drainReasonPrefix}(\\d[\\d:.T-]+Z)`);

/** Replaces the deadline that a drain has as its reason: `Draining until 14:28`, and later `Drained at 14:28`. */
export function withDrainTime(text: string): string {
	return text.replace(drainPattern, (_, time: string) => {
		const isOver = Date.parse(time) <= Math.max(now.value, Date.now());
		if (!isOver) tickAt(Date.parse(time));
		return `${isOver ? "Drained at" : "Draining until"} ${formatTime(time)}`;
	});
}

/** Replaces the deadline in the reason of a drain in the history, which may have been ended before that time. */
export function withPlannedDrainTime(text: string): string {
	return text.replace(drainPattern, (_, time: string) => `Drain planned until ${formatTime(time)}`);
}

/** Formats how long ago something happened: `4 min`, `2 h`. */
export function formatAge(moment: Moment): string {
	// Reading `now` makes the calling component render again every minute. `Date.now()` is the more exact of the two.
	const minutes = Math.floor((Math.max(now.value, Date.now()) - new Date(moment).getTime()) / minuteMs);
	if (minutes >= 48 * 60) return `${Math.floor(minutes / (24 * 60))} days`;
	return minutes >= 60 ? `${Math.floor(minutes / 60)} h` : minutes >= 1 ? `${minutes} min` : "< 1 min";
}

/**
 * Shows a time of day, or the time since then if `isAge` is set. The tooltip shows the exact time. Renders nothing for
 * an unknown time.
 */
export function Time({ at, isAge }: { readonly at: Moment | undefined; readonly isAge?: boolean }) {
	const date = new Date(at ?? "");
	// The negated comparison also catches an invalid date, whose time is NaN.
	if (!(date.getTime() > 0)) return null;
	return (
		<time dateTime={date.toISOString()} title={formatExactTime(date)}>
			{isAge ? formatAge(date) : formatTime(date)}
		</time>
	);
}
