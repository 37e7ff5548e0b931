import type { RouteReport, RouteTraffic } from "../../../lib/api/index.ts";
import { noTraffic } from "../traffic/tally.ts";

interface Known {
	readonly given: RouteReport;
	readonly dated: RouteReport;
}

/** Adds to each report when its problem began, and when the route last served visitors. */
export class RouteDates {
	#known = new Map<string, Known>();

	/** Takes all reports. A report that has not changed gets the same object as before. */
	update(reports: readonly RouteReport[], nowMs: number): readonly RouteReport[] {
		const previous = this.#known;
		const now = new Date(nowMs).toISOString();
		this.#known = new Map();

		return reports.map((given) => {
			const key = `${given.Address} ${given.WholePath} ${given.Project} ${given.Service} ${given.State === "refused"}`;
			const known = previous.get(key);
			const entry = known?.given === given ? known : { given, dated: withDates(given, known?.dated, now) };
			this.#known.set(key, entry);
			return entry.dated;
		});
	}
}

function withDates(report: RouteReport, before: RouteReport | undefined, now: string): RouteReport {
	// An outage continues when its cause changes, but an old warning must not date a new one.
	const continues = before?.State === report.State && (report.State === "down" || before.Cause === report.Cause);
	const lasting = continues ? before.Since : undefined;
	const [Since] = report.State === "ok" ? [] : [report.Since ?? now, lasting ?? now].sort();

	const ServedAt = hasServed(before?.Traffic ?? noTraffic, report.Traffic) ? now : before?.ServedAt;
	return { ...report, ...(Since && { Since }), ...(ServedAt && { ServedAt }) };
}

/** Returns whether requests have finished between two readings, and most of them without an error. */
function hasServed(before: RouteTraffic, after: RouteTraffic): boolean {
	const finished = ({ Requests, Open = 0 }: RouteTraffic) => Requests - Open;
	return finished(after) - finished(before) > 2 * Math.max(0, after.Errors - before.Errors);
}
