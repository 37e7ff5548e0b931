import type { RouteReport, RouteTraffic } from "../../../lib/api/index.ts";
import { inconclusiveResponsesMin } from "../traffic/failure-streak.ts";
import { noTraffic } from "../traffic/tally.ts";

interface DatedReport {
	readonly given: RouteReport;
	readonly dated: RouteReport;
	/** The number of responses since `ServedAt`, or since a later reading in which most requests failed. */
	readonly responses: number;
}

/** Adds two times to each report: when its problem began, and when the route last served visitors. */
export class RouteDates {
	#known = new Map<string, DatedReport>();

	/** Must be called with all reports. For an unchanged report, it returns the same object as before. */
	update(reports: readonly RouteReport[], nowMs: number): readonly RouteReport[] {
		const previous = this.#known;
		const now = new Date(nowMs).toISOString();
		this.#known = new Map();

		return reports.map((given) => {
			const key = `${given.Address} ${given.WholePath} ${given.Project} ${given.Service} ${given.State === "refused"}`;
			const known = previous.get(key);
			const entry = known?.given === given ? known : withDates(given, known, now);
			this.#known.set(key, entry);
			return entry.dated;
		});
	}
}

function withDates(report: RouteReport, known: DatedReport | undefined, now: string): DatedReport {
	const before = known?.dated;

	// An outage keeps its start time when its cause changes. But a new outage must not inherit the time of an old
	// warning, or of the wait for a certificate.
	const isOutage = report.State === "down" && before?.Cause !== "certificate";
	const continues = before?.State === report.State && (isOutage || before.Cause === report.Cause);
	const lasting = continues ? before.Since : undefined;
	const [Since] = report.State === "ok" ? [] : [report.Since ?? now, lasting ?? now].sort();

	// A broken site may still return 404, so it takes many 4xx responses to show that the site works.
	const { finished, failed, clientErrors } = trafficDelta(before?.Traffic ?? noTraffic, report.Traffic);
	const mostSucceed = finished > 2 * failed;
	const responses = failed > 0 && !mostSucceed ? 0 : (known?.responses ?? 0) + finished - failed;
	const hasServed = mostSucceed && (finished - failed > clientErrors || responses >= inconclusiveResponsesMin);

	const ServedAt = hasServed ? now : before?.ServedAt;
	const dated = { ...report, ...(Since && { Since }), ...(ServedAt && { ServedAt }) };
	return { given: report, dated, responses: hasServed ? 0 : responses };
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
