import type { InstanceProbe, TrafficCounts } from "../../protocol/api/index.ts";
import { addCounts, failedRequests, finishedRequests, noCounts } from "../../protocol/traffic/index.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Context, pollTicks } from "../context.ts";
import { deployError } from "../errors.ts";
import { type Container, isAmong, serviceName } from "../plan/container.ts";
import { findNetworkOwner } from "../plan/network-users.ts";
import type { Judgement, Outage } from "../plan/outcome.ts";
import { worseMsMax } from "../plan/probes.ts";
import { countsBetween, listReadings, type Reading, routeCounters } from "../plan/readings.ts";
import { awaitBalancers, balancerMsMax, readBalancers } from "./balancers.ts";
import type { Baseline } from "./baseline.ts";
import { RouteMembers } from "./members.ts";
import { type RouteFinding, RouteProbes, type RouteResults } from "./route-probes.ts";
import { RouteTraffic } from "./route-traffic.ts";
import type { Target } from "./target.ts";

/** How long a route may fail before a container is restarted to repair it. */
const repairAfterMs = 1_000;
/** A route that has just been switched or restored gets this long to respond before it counts as down. */
const settleMs = 3_000;

/** Compares all routes of the project with their state before the deployment. */
export class ProjectRoutes {
	readonly baseline: Baseline;
	/** The containers that this deployment has started. */
	readonly #added: Container[] = [];
	/** The containers that this deployment removes. */
	readonly #obsolete: readonly Container[];
	/** The requests since the last switch; undefined while a step is expected to disrupt them. */
	#traffic: RouteTraffic | undefined;
	readonly #hosts: readonly [Host, ...Host[]];
	/** Like `traffic`, but kept after counting has stopped, for the final report. */
	#lastTraffic: RouteTraffic | undefined;
	#areChecksEnabled = true;

	constructor(hosts: readonly [Host, ...Host[]], baseline: Baseline, obsolete: readonly Container[]) {
		this.#hosts = hosts;
		this.baseline = baseline;
		this.#obsolete = obsolete;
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

	/** Returns the routes that the services of these containers had before the deployment. */
	addressesOf(containers: readonly Container[]): readonly string[] {
		const { members, report } = this.baseline;
		const services = containers.map(serviceName);

		return listReadings(report).flatMap((reading) => {
			const member = members.find(reading);
			return member !== undefined && services.includes(serviceName(member.container)) ? reading.route : [];
		});
	}

	/** Starts a new count of the visitors' requests to the containers on these hosts that remain after the deployment. */
	async startCounting(hosts: readonly Host[], context: Context): Promise<void> {
		const members = await RouteMembers.read(hosts);
		if (members.services.length === 0 || !this.#areChecksEnabled) return this.stopCounting();

		const hasContainer = (isSelected: (container: Container) => boolean) => (reading: Reading) => {
			const member = members.find(reading);
			return member !== undefined && isSelected(member.container);
		};
		const selection = {
			services: members.services,
			isJudged: hasContainer((container) => !isAmong(this.#obsolete, container)),
			isNew: hasContainer((container) => this.isNew(container)),
		};

		const view = await awaitBalancers(this.#hosts[0].agent, members.services, context);
		this.#traffic = new RouteTraffic(this.baseline, selection, view, context.clock.monotonicMs());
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
	async checkTraffic(context: Context): Promise<string | undefined> {
		const { traffic } = this;
		if (traffic === undefined) return undefined;

		const view = await readBalancers(this.#hosts[0].agent, traffic.services);
		const failure = traffic.update(view, context.clock.monotonicMs());
		if (failure === undefined || !(await traffic.excuseUploads(this.#hosts[0].agent, context))) return failure;

		// Another route may have failed too.
		return this.checkTraffic(context);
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

		let probes = new RouteProbes(this.#hosts, this.baseline, context);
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
				const mayRepair = kind !== "pending" && lastedMs > repairAfterMs;
				if (mayRepair && (await repair(finding))) {
					probes = new RouteProbes(this.#hosts, this.baseline, context);
					firstSeenMs.clear();
					break;
				}

				const isUnlikelyToRecover = kind === "worse" || this.willBeReplaced(finding);
				const limitMs = isUnlikelyToRecover ? worseMsMax : Math.max(context.readyMs, balancerMsMax);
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
		return kind !== "pending" && containers.some((container) => isAmong(this.#obsolete, container));
	}

	/**
	 * Probes all routes. Returns those that are down, and those that respond worse than before or have no instances.
	 * Waits up to `startupMs` for instances that seem to be starting.
	 */
	async findOutages(
		context: Context,
		startupMs = 0,
	): Promise<{ outages: readonly Outage[]; degraded: readonly Outage[] }> {
		const probes = new RouteProbes(this.#hosts, this.baseline, context);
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
			if (elapsedMs >= settleMs || listOutages().length === 0) break;
		}

		const outages = listOutages();
		for (const [route, probe] of results.probes) {
			if (probe?.State !== "fails" || outages.some((each) => each.route === route)) continue;
			context.output.warn(
				`${route} works for visitors, but its probe fails, as it did before the deployment (${probe.Text}); specify another path with ROUTE_PROBE`,
			);
		}
		return { outages, degraded: results.findings.map(({ route, text }) => ({ route, reason: text })) };
	}

	/** Returns the routes that were already failing before the deployment. */
	findOutagesBefore(): readonly Outage[] {
		return [...this.baseline.routes].flatMap(([route, { probe }]) => this.#findOutage(route, probe) ?? []);
	}

	/** Moves aside the outages that began before the deployment, unless their routes lead to one of these services. */
	excuseEarlierOutages(judgement: Judgement, targets: readonly Target[]): Judgement {
		const services = targets.flatMap(({ service, dependents }) => [
			service.name,
			findNetworkOwner(service),
			...dependents,
		]);
		const isExcused = ({ route, lacksCertificate }: Outage) => {
			const before = this.baseline.routes.get(route);
			if (lacksCertificate || before?.probe?.State !== "fails") return false;
			return !before.containers.some((each) => services.includes(serviceName(each)) || isAmong(this.#obsolete, each));
		};

		const { outages } = judgement;
		if (outages === undefined) return judgement;
		return { ...judgement, outages: outages.filter((each) => !isExcused(each)), downBefore: outages.filter(isExcused) };
	}

	/** Forgets the requests of a version that is rolled back. */
	forgetNewVersion(): void {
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

		// The probed path may always have failed, while real requests use other paths. Only the requests of this deployment
		// can show that, because earlier ones may be from before the outage.
		return mostlySucceed(counts) ? undefined : { route, reason: `${probe.Text}, as before the deployment` };
	}

	/** A route may disappear if the deployment removes all its containers. */
	#isRemovedOnPurpose({ kind, member, containers }: RouteFinding): boolean {
		return kind !== "pending" && member === undefined && containers.every((each) => isAmong(this.#obsolete, each));
	}
}

/** Returns whether there are more successful responses than failed requests. */
function mostlySucceed(counts: TrafficCounts): boolean {
	return counts.Responses - counts.ServerErrors - counts.ClientErrors > failedRequests(counts);
}
