import { groupBy } from "../../lib/collections/group-by.ts";
import type { TrafficCounts } from "../../protocol/api/index.ts";
import {
	addCounts,
	countRequestsWithoutResponse,
	failedRequests,
	finishedRequests,
	meanResponseMs,
	noCounts,
} from "../../protocol/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import type { Context } from "../context.ts";
import { countsBetween, departuresBetween, instanceCounters, type Reading, routeCounters } from "../plan/readings.ts";
import { TrafficWindow } from "../plan/traffic-window.ts";
import { type BalancerView, balancerMsMax, type CompleteView } from "./balancers.ts";
import type { Baseline } from "./baseline.ts";
import { isUploading } from "./uploads.ts";

/** Selects the instances whose requests count. */
interface Selection {
	readonly services: readonly string[];
	readonly isJudged: (reading: Reading) => boolean;
	/** Whether this deployment has started the instance's container. */
	readonly isNew: (reading: Reading) => boolean;
}

interface WatchedRoute {
	readonly route: string;
	readonly window: TrafficWindow;
	readonly successesPerMs: number;
	/**
	 * The view since which the balancers' own errors count; undefined if they do not count, because the route was broken
	 * before the deployment.
	 */
	ownErrorsSince: CompleteView | undefined;
}

/**
 * Evaluates the visitors' requests to the selected instances of each HTTP route, from the moment when this object is
 * created. The requests of other instances do not count, so neither the failures nor the successes of the previous
 * version can decide about the new one.
 */
export class RouteTraffic {
	readonly services: readonly string[];
	readonly #isJudged: Selection["isJudged"];
	readonly #watched: WatchedRoute[] = [];
	readonly #start: CompleteView;
	readonly #startMs: number;
	/** Whether the last view included all balancers. */
	#isComplete = true;

	constructor(baseline: Baseline, { services, isJudged, isNew }: Selection, start: CompleteView, nowMs: number) {
		this.services = services;
		this.#isJudged = isJudged;
		this.#start = start;
		this.#startMs = nowMs;

		for (const [route, readings] of groupBy(start.readings.filter(isJudged), (reading) => reading.route)) {
			if (/^(?:tcp|tls):/.test(route)) continue;

			const before = baseline.routes.get(route);
			const wasWorking = before !== undefined && (before.probe?.State !== "fails" || before.usual.Responses > 0);
			const window = new TrafficWindow(before?.usual ?? noCounts, !readings.some(isNew), nowMs);
			const successesPerMs = successesBeforeSwitch(route, baseline, start, nowMs);
			this.#watched.push({ route, window, successesPerMs, ownErrorsSince: wasWorking ? start : undefined });
		}
	}

	/** Updates the counts, and describes the first route that is doing worse than before. */
	update(view: BalancerView, nowMs: number): string | undefined {
		// The counters are cumulative, so the next complete view includes what is unknown now.
		this.#isComplete = view.isComplete;
		if (!view.isComplete) return undefined;

		return this.#findFailure((watched) => {
			const readings = view.readings.filter((reading) => reading.route === watched.route);
			const judged = readings.filter(this.#isJudged);

			// Requests that exceed their ROUTE_HOLD are the cost of stopping first, and say nothing about the new version.
			if (watched.ownErrorsSince !== undefined && judged.some(({ Role }) => Role === "held"))
				watched.ownErrorsSince = view;

			const startCounters = instanceCounters(this.#start.readings);
			const counts = countsBetween(startCounters, instanceCounters(judged));
			const share = counts.Requests / Math.max(1, countsBetween(startCounters, instanceCounters(readings)).Requests);

			const totals = {
				counts: addCounts(counts, countOwnErrors(watched, view)),
				departures: departuresBetween(this.#start.readings, judged),
				expectedSuccesses: share * watched.successesPerMs * (nowMs - this.#startMs),
			};
			return watched.window.update(totals, nowMs);
		});
	}

	/**
	 * Returns whether the watch should be extended, because a balancer is not reporting or the results are inconclusive.
	 */
	isUndecided(monitorMs: number, nowMs: number): boolean {
		if (!this.#isComplete) return nowMs - this.#startMs < monitorMs + balancerMsMax;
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

	/** Returns whether the overdue requests of a route are still being uploaded. Their wait then begins again. */
	async excuseUploads(agent: DeployAgent, context: Context): Promise<boolean> {
		const watched = this.#watched.find(({ window }) => window.overdue.isOverdue);
		if (watched === undefined) return false;

		const isSelected = (reading: Reading) => reading.route === watched.route && this.#isJudged(reading);
		const isExcused = await isUploading(agent, this.services, isSelected, context);
		if (isExcused) watched.window.overdue.restart();
		return isExcused;
	}

	/** Returns a route's requests since the start of the watch. */
	counts(route: string): TrafficCounts {
		return this.#watched.find((watched) => watched.route === route)?.window.counts ?? noCounts;
	}

	/** Whether some route fails more requests than before, although that is not enough to blame the new version. */
	get hasMoreFailures(): boolean {
		return this.#watched.some(({ window }) => window.hasMoreFailures);
	}

	/** Summarizes all routes. Returns undefined if no HTTP route is watched. */
	describe(): string | undefined {
		if (this.#watched.length === 0) return undefined;

		const now = this.#watched.map(({ window }) => window.counts).reduce(addCounts, noCounts);
		const usual = this.#watched.map(({ window }) => window.usual).reduce(addCounts, noCounts);

		// Requests from just before the watch also count if they finish during it.
		const requests = Math.max(now.Requests, finishedRequests(now));
		const comparison = usual.Requests === 0 ? "" : ` (before: ${describeQuality(usual)} in ${usual.Requests})`;
		const lowTrafficNote = requests < 5 ? "; too little traffic to judge, so only probes and checks were used" : "";
		const others = [
			now.ClientErrors > 0 ? `; ${now.ClientErrors} with 4xx` : "",
			countRequestsWithoutResponse(now) > 0 ? `; ${countRequestsWithoutResponse(now)} cancelled or still waiting` : "",
		].join("");
		return `${formatCount(requests, "request")}, ${describeQuality(now)}${comparison}${others}${lowTrafficNote}`;
	}

	#findFailure(evaluate: (watched: WatchedRoute) => string | undefined): string | undefined {
		const failures = this.#watched.map((watched) => [watched.route, evaluate(watched)] as const);
		return failures.find(([, text]) => text !== undefined)?.join(" ");
	}
}

/**
 * Returns a route's successes per millisecond, up to the switch. The seconds since the baseline can
 * only raise the rate of successes, because they may fall between two page loads. Held requests count as successes.
 */
function successesBeforeSwitch(route: string, baseline: Baseline, start: CompleteView, nowMs: number) {
	const since = countsBetween(routeCounters(baseline.report, route), routeCounters(start.report, route));
	const elapsedMs = Math.max(1, nowMs - baseline.readAtMs);

	const successes = (since.Requests - since.ClientErrors) / elapsedMs;
	const { mean = 0, peak = 0 } = baseline.routes.get(route)?.usual.successesPerMs ?? {};
	return Math.max(mean, Math.min(successes, peak));
}

/** Counts the errors of a route that no instance has caused, such as those of a missing forward auth service. */
function countOwnErrors({ route, ownErrorsSince: since }: WatchedRoute, view: CompleteView): TrafficCounts {
	if (since === undefined) return noCounts;

	const total = countsBetween(routeCounters(since.report, route), routeCounters(view.report, route));
	const readings = view.readings.filter((reading) => reading.route === route);
	const instances = countsBetween(instanceCounters(since.readings), instanceCounters(readings));

	const count = Math.max(0, failedRequests(total) - failedRequests(instances));
	return { ...noCounts, Requests: count, Responses: count, ServerErrors: count };
}

const formatCount = (count: number, noun: string) => `${count} ${noun}${count === 1 ? "" : "s"}`;

function describeQuality(counts: TrafficCounts): string {
	const time = counts.Responses === 0 ? "" : `, ${Math.round(meanResponseMs(counts))} ms`;
	return `${formatCount(failedRequests(counts), "error")}${time}`;
}
