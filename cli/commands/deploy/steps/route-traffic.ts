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
import { type BalancerView, balancerMsMax } from "./balancers.ts";
import type { Baseline } from "./baseline.ts";
import type { RouteMembers } from "./members.ts";

/**
 * The traffic that one `TrafficWindow` evaluates: either all requests to a route, or only those to its new containers.
 */
interface WatchedTraffic {
	readonly route: string;
	/** The name at the start of a failure message. */
	readonly name: string;
	readonly window: TrafficWindow;
	/** The counters at the start of the watch. */
	readonly start: Counters;
	latest: Counters;
	/** Extracts the relevant counters from a report. */
	readonly readCounters: (report: TrafficReport) => Counters;
}

interface Selection {
	/** The containers that this deployment has started. */
	readonly added: readonly Container[];
	/** The containers that it has yet to replace. Their routes are skipped, and evaluated after the replacement. */
	readonly notYetReplaced: readonly Container[];
}

/** Evaluates the real requests to the project's HTTP routes, starting from the moment when this object is created. */
export class RouteTraffic {
	readonly services: readonly string[];
	readonly #watched: WatchedTraffic[] = [];
	readonly #startMs: number;
	/** Whether the last report included all balancers. */
	#isComplete = true;

	constructor(
		baseline: Baseline,
		members: RouteMembers,
		{ added, notYetReplaced }: Selection,
		report: TrafficReport,
		nowMs: number,
	) {
		this.services = members.services;
		this.#startMs = nowMs;

		const belongsTo = (containers: readonly Container[]) => (reading: Reading) => {
			const member = members.find(reading);
			return member !== undefined && isAmong(containers, member.container);
		};

		const readings = listReadings(report).filter((reading) => members.find(reading) !== undefined);
		for (const route of new Set(readings.map(({ route }) => route))) {
			const routeReadings = readings.filter((reading) => reading.route === route);
			if (/^(?:tcp|tls):/.test(route) || routeReadings.some(belongsTo(notYetReplaced))) continue;

			const before = baseline.routes.get(route);
			const watchTraffic = (
				scope: "new-containers" | "route",
				name: string,
				readCounters: WatchedTraffic["readCounters"],
			) => {
				const toleratesBurst = scope === "route";
				const window = new TrafficWindow(before?.usual ?? noCounts, toleratesBurst, nowMs);
				this.#watched.push({ route, name, window, readCounters, start: readCounters(report), latest: new Map() });
			};

			const newMembers = routeReadings.filter(belongsTo(added)).flatMap((reading) => members.find(reading) ?? []);
			const names = [...new Set(newMembers.map(({ container, onHost }) => container.Name + onHost))].join(", ");
			const isNew = (reading: Reading) => reading.route === route && belongsTo(added)(reading);
			if (newMembers.length > 0)
				watchTraffic("new-containers", names, (now) => instanceCounters(listReadings(now).filter(isNew)));

			// Also watch the route as a whole, because only its counts include the balancer's own 503 responses. Skip a route
			// that was already broken, which is not this deployment's fault.
			const wasWorking = before !== undefined && (before.probe?.State !== "fails" || before.usual.Responses > 0);
			if (wasWorking) watchTraffic("route", route, (now) => routeCounters(now, route));
		}
	}

	/** Updates the counts, and describes the first route that is doing worse than before. */
	update(view: BalancerView, nowMs: number): string | undefined {
		// The counters are cumulative, so the next complete view includes what is unknown now.
		this.#isComplete = view.isComplete;
		if (!view.isComplete) return undefined;

		return this.#findFailure((watched) => {
			watched.latest = new Map([...watched.latest, ...watched.readCounters(view.report)]);
			return watched.window.update(countsBetween(watched.start, watched.latest), nowMs);
		});
	}

	/**
	 * Returns whether the watch should be extended, because a balancer is not reporting or the results are inconclusive.
	 */
	isUndecided(monitorMs: number, nowMs: number): boolean {
		if (!this.#isComplete && nowMs - this.#startMs < monitorMs + balancerMsMax) return true;
		return this.#watched.some(({ window }) => window.isUndecided(monitorMs, nowMs));
	}

	/**
	 * Makes the final decision at the end of the watch. Returns a description of the failure, or undefined if all routes
	 * pass.
	 */
	conclude(): string | undefined {
		if (!this.#isComplete) return "cannot evaluate the traffic, because a balancer is not reporting it";
		return this.#findFailure(({ window }) => window.conclude());
	}

	/** Returns a route's requests since the start of the watch. */
	counts(route: string): TrafficCounts {
		return this.#watched.findLast((watched) => watched.route === route)?.window.counts ?? noCounts;
	}

	/** Summarizes all routes. Returns undefined if the project has no HTTP route. */
	describe(): { readonly text: string; readonly warnings: readonly string[] } | undefined {
		// Use one window per route, so that no request is counted twice. The last one covers the whole route, if there is
		// one.
		const windows = [...new Map(this.#watched.map(({ route, window }) => [route, window])).values()];
		if (windows.length === 0) return undefined;

		const now = windows.map(({ counts }) => counts).reduce(addCounts, noCounts);
		const usual = windows.map((window) => window.usual).reduce(addCounts, noCounts);

		// Requests from just before the watch also count if they finish during it.
		const requests = Math.max(now.Requests, finishedRequests(now));
		const comparison = usual.Requests === 0 ? "" : ` (before: ${describeQuality(usual)} in ${usual.Requests})`;
		const lowTrafficNote = requests < 5 ? "; too little traffic to judge, so only probes and checks were used" : "";

		const isSlow = now.Responses >= 8 && usual.Responses >= 8 && meanResponseMs(now) > 4 * meanResponseMs(usual) + 250;
		const warnings = [
			isSlow && "responses are much slower than before",
			windows.some(({ hasMoreFailures }) => hasMoreFailures) &&
				"more requests have failed than before, but too few to blame the new version",
		];

		return {
			text: `${formatCount(requests, "request")}, ${describeQuality(now)}${comparison}${lowTrafficNote}`,
			warnings: warnings.filter((warning) => warning !== false),
		};
	}

	#findFailure(evaluate: (watched: WatchedTraffic) => string | undefined): string | undefined {
		const failures = this.#watched.map((watched) => [watched.name, evaluate(watched)] as const);
		return failures.find(([, text]) => text !== undefined)?.join(" ");
	}
}

const formatCount = (count: number, noun: string) => `${count} ${noun}${count === 1 ? "" : "s"}`;

function describeQuality(counts: TrafficCounts): string {
	const time = counts.Responses === 0 ? "" : `, ${Math.round(meanResponseMs(counts))} ms`;
	return `${formatCount(failedRequests(counts), "error")}${time}`;
}
