import type { RouteReport, RouteTraffic } from "../../protocol/api/index.ts";
import { noTraffic } from "../traffic/tally.ts";

/** A broken site can send 4xx responses too, so it takes this many of them to show that a route serves. */
const inconclusiveResponsesMin = 10;

interface DatedReport {
	/** The report as it was passed in. */
	readonly original: RouteReport;
	/** The same report with `Since` and `ServedAt`. */
	readonly dated: RouteReport;
	/**
	 * The number of responses that did not fail since the route last counted as serving. A reading in which most requests
	 * fail resets it.
	 */
	readonly responses: number;
}

/**
 * Adds two times to each report: when its problem began (`Since`), and when the route last served visitors
 * (`ServedAt`).
 */
export class RouteDates {
	#known = new Map<string, DatedReport>();

	/**
	 * Returns the reports with their times. It must be called with the reports of all routes, because it forgets the
	 * others. For an unchanged report, it returns the same object as before.
	 */
	update(reports: readonly RouteReport[], nowMs: number): readonly RouteReport[] {
		const previous = this.#known;
		const now = new Date(nowMs).toISOString();
		this.#known = new Map();

		return reports.map((report) => {
			const key = `${report.Address} ${report.WholePath} ${report.Project} ${report.Service} ${report.State === "refused"}`;
			const known = previous.get(key);
			const entry = known?.original === report ? known : withDates(report, known, now);
			this.#known.set(key, entry);
			return entry.dated;
		});
	}
}

function withDates(report: RouteReport, known: DatedReport | undefined, now: string): DatedReport {
	const Since = findProblemStart(report, known?.dated, now);
	const { hasServed, responses } = assessTraffic(report.Traffic, known);
	const ServedAt = hasServed ? now : known?.dated.ServedAt;

	const dated = { ...report, ...(Since && { Since }), ...(ServedAt && { ServedAt }) };
	return { original: report, dated, responses };
}

/** Returns when the route's current problem began, or undefined if it has no problem. */
function findProblemStart(report: RouteReport, before: RouteReport | undefined, now: string): string | undefined {
	if (report.State === "ok") return undefined;

	// An outage keeps its start time when its cause changes. But a new outage must not inherit the time of an old
	// warning, or of the wait for a certificate.
	const isOutage = report.State === "down" && before?.Cause !== "certificate";
	const isSameProblem = before?.State === report.State && (isOutage || before.Cause === report.Cause);
	const previousSince = isSameProblem ? before.Since : undefined;

	// ISO timestamps sort chronologically.
	const [earliest] = [report.Since ?? now, previousSince ?? now].sort();
	return earliest;
}

/**
 * Returns whether the route has served visitors since the last reading, and the new value of `DatedReport.responses`.
 */
function assessTraffic(traffic: RouteTraffic, known: DatedReport | undefined) {
	const { finished, failed, clientErrors } = trafficDelta(known?.dated.Traffic ?? noTraffic, traffic);
	const mostSucceed = finished > 2 * failed;
	const mostFail = failed > 0 && !mostSucceed;
	const responses = mostFail ? 0 : (known?.responses ?? 0) + finished - failed;

	// A 2xx or 3xx response shows that the site works. A broken site may still return 404, so 4xx responses only count
	// once there are many of them.
	const hasRealSuccess = finished - failed > clientErrors;
	const hasServed = mostSucceed && (hasRealSuccess || responses >= inconclusiveResponsesMin);
	return { hasServed, responses: hasServed ? 0 : responses };
}

/** Counts the requests that have finished between two readings. */
function trafficDelta(before: RouteTraffic, after: RouteTraffic) {
	const finished = ({ Requests, Open = 0 }: RouteTraffic) => Requests - Open;

	return {
		finished: finished(after) - finished(before),
		failed: Math.max(0, after.Errors - before.Errors),
		clientErrors: (after.ClientErrors ?? 0) - (before.ClientErrors ?? 0),
	};
}
