import type { InstanceProbe, TrafficCounts } from "../../../../lib/api/index.ts";
import { addCounts, failedRequests, finishedRequests, noCounts } from "../../../../lib/traffic/index.ts";
import type { Host } from "../adapters/hosts.ts";
import { type Context, polls } from "../context.ts";
import { deployError } from "../errors.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { countsBetween, routeCounters } from "../plan/readings.ts";
import { type Baseline, probeMsMax } from "./baseline.ts";
import { Members } from "./members.ts";
import { readCompleteReport, silenceMsMax } from "./reports.ts";
import { type Finding, RouteProbes, type RouteResults } from "./route-probes.ts";
import { RouteTraffic } from "./route-traffic.ts";

/** A response that is worse than before, and does not indicate a startup, has this long to improve. */
export const worseMs = 3_000;

/** A route that is failing for its visitors. */
export interface Outage {
	readonly route: string;
	readonly reason: string;
}

/** Compares all routes of the project with their state before the deployment. */
export class ProjectRoutes {
	readonly baseline: Baseline;
	/** The containers that this deployment has started, and those that it removes. */
	readonly added: Container[] = [];
	readonly obsolete: readonly Container[];
	/** The routes that new containers had when they became ready. */
	readonly expected = new Map<string, readonly Container[]>();
	/** The obsolete containers whose turn has not come yet. */
	due: readonly Container[];
	/** The requests since the last switch; undefined while a step is expected to disrupt them. */
	traffic: RouteTraffic | undefined;
	readonly #hosts: readonly [Host, ...Host[]];
	#lastTraffic: RouteTraffic | undefined;
	#isJudging = true;

	constructor(
		hosts: readonly [Host, ...Host[]],
		baseline: Baseline,
		replaced: readonly Container[],
		orphans: readonly Container[],
	) {
		this.#hosts = hosts;
		this.baseline = baseline;
		this.obsolete = [...replaced, ...orphans];
		this.due = replaced;
	}

	/** Starts a new count of the visitors' requests. */
	async startCounting(context: Context): Promise<void> {
		const members = await Members.read(this.#hosts);
		if (members.services.length === 0 || !this.#isJudging) return this.stopCounting();

		const report = await readCompleteReport(this.#hosts[0].agent, members.services, context);
		this.traffic = new RouteTraffic(this.baseline, members, this, report, context.clock.monotonicMs());
		this.#lastTraffic = this.traffic;
	}

	stopCounting(): void {
		this.traffic = undefined;
	}

	/** Returns how many requests to the baseline's routes have failed since it was read. */
	async countFailures(): Promise<number> {
		const { members, routes, report: earlier } = this.baseline;
		if (routes.size === 0) return 0;

		const report = await this.#hosts[0].agent.traffic(members.services);
		const counts = [...routes.keys()].map((route) =>
			countsBetween(routeCounters(earlier, route), routeCounters(report, route)),
		);
		return failedRequests(counts.reduce(addCounts, noCounts));
	}

	/** Called when the user has accepted a failure, which the routes would otherwise report again. */
	stopJudging(): void {
		this.#isJudging = false;
		this.stopCounting();
	}

	/** Describes a route whose traffic is doing worse than before. */
	async checkTraffic({ clock }: Context): Promise<string | undefined> {
		const { traffic } = this;
		if (traffic === undefined) return undefined;

		const report = await this.#hosts[0].agent.traffic(traffic.services);
		return traffic.update(report, clock.monotonicMs());
	}

	/**
	 * Probes until no selected instance responds worse than before. Returns the first finding that persists for too long.
	 * `repair` may try to fix a finding, and returns whether it did anything.
	 */
	async awaitProbes(
		isSelected: (finding: Finding) => boolean,
		context: Context,
		repair: (finding: Finding) => Promise<boolean>,
	): Promise<Finding | undefined> {
		if (!this.#isJudging) return undefined;

		let probes = new RouteProbes(this.#hosts, this.baseline, this.expected, context);
		const sinceMs = new Map<string, number>();

		for await (const elapsedMs of polls(context)) {
			const { findings } = await probes.read();
			const open = findings.filter((finding) => isSelected(finding) && !this.#isRemovedOnPurpose(finding));
			if (open.length === 0) break;

			for (const finding of open) {
				const { kind, route, member } = finding;
				const key = `${kind} ${route} ${member?.container.Id}`;
				const lastedMs = elapsedMs - (sinceMs.get(key) ?? elapsedMs);
				sinceMs.set(key, elapsedMs - lastedMs);

				if (kind !== "pending" && lastedMs > worseMs / 3 && (await repair(finding))) {
					probes = new RouteProbes(this.#hosts, this.baseline, this.expected, context);
					sinceMs.clear();
					break;
				}

				const isQuick = kind === "worse" || this.isDue(finding);
				if (lastedMs > (isQuick ? worseMs : Math.max(context.readyMs, probeMsMax))) return finding;
			}
		}
		return undefined;
	}

	/**
	 * Returns whether a later step will replace the finding's container. Its successor may work with the other new
	 * containers.
	 */
	isDue({ kind, containers }: Finding): boolean {
		return kind !== "pending" && containers.some((container) => isAmong(this.due, container));
	}

	/**
	 * Returns the routes that are failing now, whether or not they failed before, and the routes that are gone. Waits up
	 * to `patienceMs` for them to improve, and up to `startMs` for those that seem to be starting.
	 */
	async findOutages(
		patienceMs: number,
		context: Context,
		startMs = 0,
	): Promise<{
		outages: readonly Outage[];
		doubts: readonly Outage[];
		gone: readonly string[];
		worse: readonly Outage[];
	}> {
		const probes = new RouteProbes(this.#hosts, this.baseline, this.expected, context);
		let results: RouteResults = { findings: [], probes: new Map() };
		const failing = () => [...results.probes].flatMap(([route, probe]) => this.#findOutage(route, probe) ?? []);

		for await (const elapsedMs of polls(context)) {
			results = await probes.read();
			const pending = results.findings.find(({ kind }) => kind === "pending");
			if (pending !== undefined && elapsedMs > startMs + silenceMsMax)
				throw deployError(`cannot probe ${pending.route}: ${pending.text}`);
			if (pending !== undefined) continue;

			if (results.findings.some(({ kind }) => kind === "silent" || kind === "starting") && elapsedMs < startMs)
				continue;
			if (elapsedMs >= patienceMs || failing().length === 0) break;
		}

		const outages = failing();
		const doubts = [...results.probes].flatMap(([route, probe]) =>
			probe?.State === "fails" && !outages.some((each) => each.route === route) ? { route, reason: probe.Text } : [],
		);
		const gone = results.findings.filter((finding) => this.#isRemovedOnPurpose(finding)).map(({ route }) => route);
		const worse = results.findings.map(({ route, text }) => ({ route, reason: text }));

		return { outages, doubts, gone, worse };
	}

	/** Returns the routes that were already failing before the deployment. */
	findOutagesBefore(): readonly Outage[] {
		return [...this.baseline.routes].flatMap(([route, { probe }]) => this.#findOutage(route, probe) ?? []);
	}

	/** Forgets the requests and the routes of a version that is rolled back. */
	forgetNewVersion(): void {
		this.expected.clear();
		this.traffic = undefined;
		this.#lastTraffic = undefined;
	}

	#findOutage(route: string, probe: InstanceProbe | undefined): Outage | undefined {
		const counts = this.#lastTraffic?.counts(route) ?? noCounts;
		const [failed, finished] = [failedRequests(counts), finishedRequests(counts)];
		if (failed >= 2 && failed >= 0.9 * finished) return { route, reason: `${failed} of ${finished} requests failed` };
		if (probe?.State !== "fails") return undefined;

		// The probed path may always have failed, while visitors use other paths.
		const before = this.baseline.routes.get(route);
		const isAsBefore = before?.probe?.State === "fails" && before.probe.Status === probe.Status;
		const evidence = finished > 0 || !isAsBefore ? counts : before.usual;
		return isAsBefore && mostlySucceed(evidence) ? undefined : { route, reason: probe.Text };
	}

	/** A route was removed on purpose if all its containers were replaced, and no new container claims it. */
	#isRemovedOnPurpose({ kind, member, containers }: Finding): boolean {
		return (
			kind !== "pending" &&
			member === undefined &&
			containers.every((each) => isAmong(this.obsolete, each) && !isAmong(this.due, each))
		);
	}
}

function mostlySucceed(counts: TrafficCounts): boolean {
	return counts.Responses - counts.ServerErrors - counts.ClientErrors > failedRequests(counts);
}
