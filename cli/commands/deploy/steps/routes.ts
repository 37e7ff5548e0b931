import type { InstanceProbe, TrafficCounts } from "../../../../lib/api/index.ts";
import { addCounts, failedRequests, finishedRequests, noCounts } from "../../../../lib/traffic/index.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Context, pollTicks } from "../context.ts";
import { deployError } from "../errors.ts";
import { type Container, isAmong } from "../plan/container.ts";
import type { Outage } from "../plan/outcome.ts";
import { countsBetween, routeCounters } from "../plan/readings.ts";
import { awaitBalancers, balancerMsMax, readBalancers } from "./balancers.ts";
import { type Baseline, probeMsMax } from "./baseline.ts";
import { RouteMembers } from "./members.ts";
import { type RouteFinding, RouteProbes, type RouteResults } from "./route-probes.ts";
import { RouteTraffic } from "./route-traffic.ts";

/**
 * How long an instance may respond worse than before the deployment, if its response does not suggest that it is
 * starting.
 */
export const worseMsMax = 3_000;

/** Compares all routes of the project with their state before the deployment. */
export class ProjectRoutes {
	readonly baseline: Baseline;
	/** The containers that this deployment has started. */
	readonly #added: Container[] = [];
	/** The containers that this deployment removes. */
	readonly #obsolete: readonly Container[];
	/**
	 * The routes that new containers had when they became ready, each with one of those containers. They must not
	 * disappear.
	 */
	readonly #expected = new Map<string, readonly Container[]>();
	/** The obsolete containers whose services have not been updated yet. */
	#notYetReplaced: readonly Container[];
	/** The requests since the last switch; undefined while a step is expected to disrupt them. */
	#traffic: RouteTraffic | undefined;
	readonly #hosts: readonly [Host, ...Host[]];
	/** Like `traffic`, but kept after counting has stopped, for the final report. */
	#lastTraffic: RouteTraffic | undefined;
	#areChecksEnabled = true;

	constructor(
		hosts: readonly [Host, ...Host[]],
		baseline: Baseline,
		replaced: readonly Container[],
		orphans: readonly Container[],
	) {
		this.#hosts = hosts;
		this.baseline = baseline;
		this.#obsolete = [...replaced, ...orphans];
		this.#notYetReplaced = replaced;
	}

	get traffic(): RouteTraffic | undefined {
		return this.#traffic;
	}

	/** Records that the deployment has started these containers. */
	markStarted(containers: readonly Container[]): void {
		this.#added.push(...containers);
	}

	isNew(container: Container): boolean {
		return isAmong(this.#added, container);
	}

	/** Records that the new version of these containers is about to receive their requests. */
	markReplaced(containers: readonly Container[]): void {
		this.#notYetReplaced = this.#notYetReplaced.filter((container) => !isAmong(containers, container));
	}

	expect(route: string, container: Container): void {
		this.#expected.set(route, [container]);
	}

	stopExpecting(containers: readonly Container[]): void {
		for (const [route, [owner]] of this.#expected)
			if (owner !== undefined && isAmong(containers, owner)) this.#expected.delete(route);
	}

	/** Starts a new count of the visitors' requests. */
	async startCounting(context: Context): Promise<void> {
		const members = await RouteMembers.read(this.#hosts);
		if (members.services.length === 0 || !this.#areChecksEnabled) return this.stopCounting();

		const { report } = await awaitBalancers(this.#hosts[0].agent, members.services, context);
		const selection = { added: this.#added, notYetReplaced: this.#notYetReplaced };
		this.#traffic = new RouteTraffic(this.baseline, members, selection, report, context.clock.monotonicMs());
		this.#lastTraffic = this.traffic;
	}

	stopCounting(): void {
		this.#traffic = undefined;
	}

	/** Returns how many requests to the baseline's routes have failed since it was read. */
	async countFailures(): Promise<number> {
		const { members, routes, report: earlier } = this.baseline;
		if (routes.size === 0) return 0;

		const view = await readBalancers(this.#hosts[0].agent, members.services);
		if (!view.isComplete) throw deployError(`cannot count the failed requests, because ${view.reason}`);

		const { report } = view;
		const counts = [...routes.keys()].map((route) =>
			countsBetween(routeCounters(earlier, route), routeCounters(report, route)),
		);
		return failedRequests(counts.reduce(addCounts, noCounts));
	}

	/**
	 * Disables all route checks after a failure that `failure_action: continue` tolerates, because they would report it
	 * again.
	 */
	disableChecks(): void {
		this.#areChecksEnabled = false;
		this.stopCounting();
	}

	/** Reads the latest counts. Returns a description of the first route that is doing worse than before, if any. */
	async checkTraffic({ clock }: Context): Promise<string | undefined> {
		const { traffic } = this;
		if (traffic === undefined) return undefined;

		const view = await readBalancers(this.#hosts[0].agent, traffic.services);
		return traffic.update(view, clock.monotonicMs());
	}

	/**
	 * Probes until no selected instance responds worse than before, and then returns undefined. If a problem persists for
	 * too long, it returns that finding instead. `repair` may try to fix a finding, and returns whether it did anything.
	 */
	async awaitProbes(
		isSelected: (finding: RouteFinding) => boolean,
		context: Context,
		repair: (finding: RouteFinding) => Promise<boolean>,
	): Promise<RouteFinding | undefined> {
		if (!this.#areChecksEnabled) return undefined;

		let probes = new RouteProbes(this.#hosts, this.baseline, this.#expected, context);
		const firstSeenMs = new Map<string, number>();

		for await (const elapsedMs of pollTicks(context)) {
			const { findings } = await probes.read();
			const unresolved = findings.filter((finding) => isSelected(finding) && !this.#isRemovedOnPurpose(finding));
			if (unresolved.length === 0) break;

			for (const finding of unresolved) {
				const { kind, route, member } = finding;
				const key = `${kind} ${route} ${member?.container.Id}`;
				const sinceMs = firstSeenMs.get(key) ?? elapsedMs;
				firstSeenMs.set(key, sinceMs);
				const lastedMs = elapsedMs - sinceMs;

				// After a repair, the earlier results are out of date, so start over.
				const mayRepair = kind !== "pending" && lastedMs > worseMsMax / 3;
				if (mayRepair && (await repair(finding))) {
					probes = new RouteProbes(this.#hosts, this.baseline, this.#expected, context);
					firstSeenMs.clear();
					break;
				}

				const isUnlikelyToRecover = kind === "worse" || this.willBeReplaced(finding);
				const limitMs = isUnlikelyToRecover ? worseMsMax : Math.max(context.readyMs, probeMsMax);
				if (lastedMs > limitMs) return finding;
			}
		}
		return undefined;
	}

	/**
	 * Returns whether a later step will replace the finding's container. If so, the problem may be temporary, because the
	 * replacement may be compatible with the other new containers.
	 */
	willBeReplaced({ kind, containers }: RouteFinding): boolean {
		return kind !== "pending" && containers.some((container) => isAmong(this.#notYetReplaced, container));
	}

	/**
	 * Probes all routes, and returns their final state. Waits up to `recoveryMs` for failing routes to recover, and up to
	 * `startupMs` for instances that seem to be starting.
	 */
	async findOutages(
		recoveryMs: number,
		context: Context,
		startupMs = 0,
	): Promise<{
		/** The routes that are down, whether or not they were down before. */
		outages: readonly Outage[];
		/** The routes whose probe fails as it did before, although their real requests succeed. */
		failingProbes: readonly Outage[];
		/** The routes that the deployment has removed on purpose. */
		removedRoutes: readonly string[];
		/** The routes that respond worse than before, or have no instances. */
		degraded: readonly Outage[];
	}> {
		const probes = new RouteProbes(this.#hosts, this.baseline, this.#expected, context);
		let results: RouteResults = { findings: [], probes: new Map() };
		const listOutages = () => [...results.probes].flatMap(([route, probe]) => this.#findOutage(route, probe) ?? []);

		for await (const elapsedMs of pollTicks(context)) {
			results = await probes.read();
			const pending = results.findings.find(({ kind }) => kind === "pending");
			if (pending !== undefined && elapsedMs > startupMs + balancerMsMax)
				throw deployError(`cannot probe ${pending.route}: ${pending.text}`);
			if (pending !== undefined) continue;

			const mayBeStarting = results.findings.some(({ kind }) => kind === "silent" || kind === "starting");
			if (mayBeStarting && elapsedMs < startupMs) continue;
			if (elapsedMs >= recoveryMs || listOutages().length === 0) break;
		}

		const outages = listOutages();
		const failingProbes = [...results.probes].flatMap(([route, probe]) =>
			probe?.State === "fails" && !outages.some((each) => each.route === route) ? { route, reason: probe.Text } : [],
		);
		const removedRoutes = results.findings
			.filter((finding) => this.#isRemovedOnPurpose(finding))
			.map(({ route }) => route);
		const degraded = results.findings.map(({ route, text }) => ({ route, reason: text }));

		return { outages, failingProbes, removedRoutes, degraded };
	}

	/** Returns the routes that were already failing before the deployment. */
	findOutagesBefore(): readonly Outage[] {
		return [...this.baseline.routes].flatMap(([route, { probe }]) => this.#findOutage(route, probe) ?? []);
	}

	/** Forgets the requests and the routes of a version that is rolled back. */
	forgetNewVersion(): void {
		this.#expected.clear();
		this.#traffic = undefined;
		this.#lastTraffic = undefined;
	}

	/** Returns an outage if nearly all of the route's requests fail, or if its probe fails. */
	#findOutage(route: string, probe: InstanceProbe | undefined): Outage | undefined {
		const counts = this.#lastTraffic?.counts(route) ?? noCounts;
		const failedCount = failedRequests(counts);
		const finishedCount = finishedRequests(counts);
		const areNearlyAllFailing = failedCount >= 2 && failedCount >= 0.9 * finishedCount;
		if (areNearlyAllFailing) return { route, reason: `${failedCount} of ${finishedCount} requests failed` };
		if (probe?.State !== "fails") return undefined;

		const before = this.baseline.routes.get(route);
		const failsAsBefore = before?.probe?.State === "fails" && before.probe.Status === probe.Status;
		if (!failsAsBefore) return { route, reason: probe.Text };

		// The probed path may always have failed, while real requests use other paths. Let those requests decide or, if
		// there were none during the deployment, the requests from before it.
		const evidence = finishedCount > 0 ? counts : before.usual;
		return mostlySucceed(evidence) ? undefined : { route, reason: probe.Text };
	}

	/** A route was removed on purpose if all its containers were replaced, and no new container claims it. */
	#isRemovedOnPurpose({ kind, member, containers }: RouteFinding): boolean {
		return (
			kind !== "pending" &&
			member === undefined &&
			containers.every((each) => isAmong(this.#obsolete, each) && !isAmong(this.#notYetReplaced, each))
		);
	}
}

/** Returns whether there are more successful responses than failed requests. */
function mostlySucceed(counts: TrafficCounts): boolean {
	return counts.Responses - counts.ServerErrors - counts.ClientErrors > failedRequests(counts);
}
