import type { TrafficCounts, TrafficReport } from "../../../../lib/api/index.ts";
import {
	addCounts,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
} from "../../../../lib/traffic/index.ts";
import { type Container, isAmong } from "../plan/container.ts";
import {
	type Counters,
	countsBetween,
	instanceCounters,
	listReadings,
	type Reading,
	routeCounters,
} from "../plan/readings.ts";
import { TrafficWindow } from "../plan/traffic-window.ts";
import type { Baseline } from "./baseline.ts";
import type { Members } from "./members.ts";
import { describeSilence, silenceMsMax } from "./reports.ts";

/** A route as a whole, or only its new containers. */
interface Subject {
	readonly route: string;
	/** The name at the start of a failure message. */
	readonly name: string;
	readonly window: TrafficWindow;
	readonly start: Counters;
	latest: Counters;
	readonly counters: (report: TrafficReport) => Counters;
}

interface Selection {
	/** The containers that this deployment has started. */
	readonly added: readonly Container[];
	/** The containers that it has yet to replace. Their routes are checked after that. */
	readonly due: readonly Container[];
}

/** Evaluates the visitors' requests to the project's routes from a given moment on. */
export class RouteTraffic {
	readonly services: readonly string[];
	readonly #subjects: Subject[] = [];
	readonly #startMs: number;
	#isComplete = true;

	constructor(baseline: Baseline, members: Members, { added, due }: Selection, report: TrafficReport, nowMs: number) {
		this.services = members.services;
		this.#startMs = nowMs;

		const belongsTo = (containers: readonly Container[]) => (reading: Reading) => {
			const member = members.find(reading);
			return member !== undefined && isAmong(containers, member.container);
		};

		const readings = listReadings(report).filter((reading) => members.find(reading) !== undefined);
		for (const route of new Set(readings.map(({ route }) => route))) {
			const own = readings.filter((reading) => reading.route === route);
			if (/^(?:tcp|tls):/.test(route) || own.some(belongsTo(due))) continue;

			const before = baseline.routes.get(route);
			const add = (isNew: boolean, name: string, counters: Subject["counters"]) => {
				const window = new TrafficWindow(before?.usual ?? noCounts, !isNew, nowMs);
				this.#subjects.push({ route, name, window, counters, start: counters(report), latest: new Map() });
			};

			const fresh = own.filter(belongsTo(added)).flatMap((reading) => members.find(reading) ?? []);
			const names = [...new Set(fresh.map(({ container, where }) => container.Name + where))].join(", ");
			const isFresh = (reading: Reading) => reading.route === route && belongsTo(added)(reading);
			if (fresh.length > 0) add(true, names, (now) => instanceCounters(listReadings(now).filter(isFresh)));

			// The route's own counts also include the balancer's 503s. A route that was already broken does not count against
			// this deployment.
			const wasWorking = before !== undefined && (before.probe?.State !== "fails" || before.usual.Responses > 0);
			if (wasWorking) add(false, route, (now) => routeCounters(now, route));
		}
	}

	/** Updates the counts, and describes the first route that is doing worse than before. */
	update(report: TrafficReport, nowMs: number): string | undefined {
		this.#isComplete = describeSilence(report) === undefined;

		return this.#findFailure((subject) => {
			// A balancer that is briefly silent keeps its last counts.
			subject.latest = new Map([...subject.latest, ...subject.counters(report)]);
			return subject.window.update(countsBetween(subject.start, subject.latest), nowMs);
		});
	}

	isUndecided(monitorMs: number, nowMs: number): boolean {
		if (!this.#isComplete && nowMs - this.#startMs < monitorMs + silenceMsMax) return true;
		return this.#subjects.some(({ window }) => window.isUndecided(monitorMs, nowMs));
	}

	conclude(): string | undefined {
		if (!this.#isComplete) return "cannot evaluate the traffic, because a balancer is not reporting it";
		return this.#findFailure(({ window }) => window.conclude());
	}

	/** Returns the requests of a route since the start. */
	counts(route: string): TrafficCounts {
		return this.#subjects.findLast((subject) => subject.route === route)?.window.counts ?? noCounts;
	}

	/** Summarizes all routes. Returns undefined if the project has no HTTP route. */
	describe(): { readonly text: string; readonly warnings: readonly string[] } | undefined {
		const windows = [...new Map(this.#subjects.map(({ route, window }) => [route, window])).values()];
		if (windows.length === 0) return undefined;

		const now = windows.map(({ counts }) => counts).reduce(addCounts, noCounts);
		const usual = windows.map((window) => window.usual).reduce(addCounts, noCounts);

		// Requests from just before the watch also count if they finish during it.
		const requests = Math.max(now.Requests, finishedRequests(now));
		const comparison = usual.Requests === 0 ? "" : ` (before: ${describeQuality(usual)} in ${usual.Requests})`;
		const basis = requests < 5 ? "; too little traffic to judge, so it passed on its probes and checks alone" : "";

		const isSlow = now.Responses >= 8 && usual.Responses >= 8 && meanResponseMs(now) > 4 * meanResponseMs(usual) + 250;
		const warnings = [
			isSlow && "responses are much slower than before",
			windows.some(({ hasMoreFailures }) => hasMoreFailures) &&
				"more requests have failed than before, but too few to blame the new version",
		];

		return {
			text: `${formatCount(requests, "request")}, ${describeQuality(now)}${comparison}${basis}`,
			warnings: warnings.filter((warning) => warning !== false),
		};
	}

	#findFailure(judge: (subject: Subject) => string | undefined): string | undefined {
		const failures = this.#subjects.map((subject) => [subject.name, judge(subject)] as const);
		return failures.find(([, text]) => text !== undefined)?.join(" ");
	}
}

const formatCount = (count: number, noun: string) => `${count} ${noun}${count === 1 ? "" : "s"}`;

function describeQuality(counts: TrafficCounts): string {
	const time = counts.Responses === 0 ? "" : `, ${Math.round(meanResponseMs(counts))} ms`;
	return `${formatCount(failedRequests(counts), "error")}${time}`;
}
