import type { TrafficReport } from "../../../../lib/api/index.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import { type Context, polls } from "../context.ts";
import { BadVersion } from "../errors.ts";
import { seconds } from "../output.ts";
import { type Container, hasCompleted, type Instance, instancesOf, isRunning, listNames } from "../plan/container.ts";
import { assess, balancersWithout, countsBetween, describeSample, readingsOf, type Sample } from "../plan/traffic.ts";
import type { Target } from "./target.ts";

/** The registrator and the balancers need much less time than this for a container whose labels are right. */
const routingMs = 20_000;
/** Requests may stay without a response for this long, because a cold start is slow. */
const hangingMs = 5_000;
/** The watch lasts up to this many times as long while a few failures leave the outcome open. */
const extensionMax = 3;

const noTraffic: TrafficReport = { Balancers: [], Silent: [] };

interface Candidate {
	readonly container: Container;
	/** The last report from before it was ready. Connections that it refused until then do not count. */
	baseline: TrafficReport;
	readySinceMs?: number;
	hangingSinceMs?: number | undefined;
}

/** Why a container is not ready, and how long that may last. */
type Obstacle = Readonly<{ text: string; limitMs: number; detail?: string }>;

/** Follows the new containers of one service on one host. Its methods fail with `BadVersion`. */
export class Monitor {
	readonly #target: Target;
	readonly #context: Context;
	readonly #candidates: Candidate[] = [];
	#containers: readonly Container[] = [];
	#instances: readonly Instance[] = [];
	#report = noTraffic;
	/** The previous version's instances, and the report from before the first change. */
	#previous = { ids: [] as readonly string[], report: noTraffic };

	constructor(target: Target, context: Context) {
		this.#target = target;
		this.#context = context;
	}

	async recordPreviousVersion(): Promise<void> {
		await this.#read();
		const ids = instancesOf(this.#target.obsolete, this.#instances).map(({ id }) => id);
		this.#previous = { ids, report: this.#report };
	}

	/** Waits until the containers are healthy, and every live balancer uses them. */
	async awaitReady(containers: readonly Container[], startMs: number): Promise<void> {
		const { clock, output } = this.#context;
		const starting = new Set<Candidate>(containers.map((container) => ({ container, baseline: this.#report })));
		const firstSeenMs = new Map<string, number>();
		this.#candidates.push(...starting);
		output.waiting(`starting ${listNames(containers)}`);

		for await (const elapsedMs of polls(this.#context)) {
			await this.check();
			for (const candidate of starting) {
				const { container } = candidate;
				const obstacle = this.#findObstacle(container);
				if (obstacle === undefined) {
					candidate.readySinceMs = clock.monotonicMs();
					starting.delete(candidate);
					output.line(
						`  started ${container.Name}${this.#target.where}, ready after ${seconds(clock.monotonicMs() - startMs)}`,
					);
					continue;
				}

				// Requests can arrive before all balancers have noticed that it listens, and their failures count.
				if (this.#sample(candidate).own.ServerErrors === 0) candidate.baseline = this.#report;

				const key = `${container.Id} ${obstacle.text}`;
				const sinceMs = firstSeenMs.get(key) ?? elapsedMs;
				firstSeenMs.set(key, sinceMs);
				if (elapsedMs - sinceMs > obstacle.limitMs) throw await this.#neverReady(container, obstacle);
			}
			if (starting.size === 0) return;
		}
	}

	/** Watches until the first container has been ready for the service's `monitor` time. */
	async watch(): Promise<void> {
		const { clock, output } = this.#context;
		const { service, where, action } = this.#target;
		const [first] = this.#candidates;
		if (first?.readySinceMs === undefined) return;
		const { Name: name } = first.container;
		output.waiting(`watching ${name}`);

		for await (const _ of polls(this.#context)) {
			await this.check();
			if (this.#containers.every(hasCompleted)) return output.line(`  ${name}${where} has completed`);

			const sample = this.#sample(first);
			const { state, text } = assess(sample);
			const watchedMs = clock.monotonicMs() - first.readySinceMs;
			if (state === "hanging" || watchedMs < service.monitorMs * (state === "suspect" ? extensionMax : 1)) continue;

			const watched = `  watched ${action === "start" ? `${name}${where} ` : ""}for ${seconds(watchedMs)}`;
			if (this.#routedIds(first.container).length === 0)
				output.line(`${watched}: no route, so it passed on its checks alone`);
			else if (state === "good" || state === "slow") output.line(`${watched}: ${describeSample(sample)}`);
			else
				output.line(
					`${watched}: ${describeSample(sample)}; too little traffic to judge, so it passed on its checks alone`,
				);

			if (state === "slow") output.warn(`${name}${where} ${text}`);
			return;
		}
	}

	/** Fails if a new container has exited, fails a check, or serves its requests worse than the previous version. */
	async check(): Promise<void> {
		if (this.#candidates.length === 0) return;
		await this.#read();

		for (const candidate of this.#candidates) {
			const { container, readySinceMs } = candidate;
			await this.#checkProcess(container);
			if (readySinceMs === undefined) continue;

			const failingCheck = this.#failingCheck(container);
			if (failingCheck !== undefined) throw await this.failure(container, "fails a check", [failingCheck]);

			const { state, text } = assess(this.#sample(candidate));
			const nowMs = this.#context.clock.monotonicMs();
			candidate.hangingSinceMs = state === "hanging" ? (candidate.hangingSinceMs ?? nowMs) : undefined;
			if (state === "failing" || nowMs - (candidate.hangingSinceMs ?? nowMs) > hangingMs)
				throw await this.failure(container, text);
		}
	}

	/** Stops checking the containers that were started so far. */
	forget(): void {
		this.#candidates.length = 0;
	}

	/** Returns an error with the container's last log lines. */
	async failure(container: Container, text: string, details: readonly string[] = [], sinceMs = 0): Promise<BadVersion> {
		const { host, service, where } = this.#target;
		const log = await host.engine
			.lastLogLines(container.Id, sinceMs)
			.catch((error: unknown) => [`failed to read its log: ${errorMessage(error)}`]);
		return new BadVersion(service.name, `${container.Name}${where} ${text}`, [...details, ...log]);
	}

	async #read(): Promise<void> {
		const { host, service } = this.#target;
		const [containers, instances] = await Promise.all([host.containers(service.name), host.agent.instances()]);
		this.#containers = containers;
		this.#instances = instancesOf(containers, instances);

		const routed = new Set(this.#instances.filter(({ hasRoute }) => hasRoute).map((instance) => instance.service));
		if (routed.size > 0) this.#report = await host.agent.traffic([...routed]);
	}

	async #checkProcess(started: Container): Promise<void> {
		const { hasRoute, containers: before } = this.#target;
		const now = this.#containers.find(({ Id }) => Id === started.Id);
		if (now === undefined) throw await this.failure(started, "was removed by another program");

		const isOneOff = !hasRoute && !before.some(isRunning);
		if (isOneOff && hasCompleted(now)) return;

		const { Status, ExitCode, OOMKilled, Health } = now.State;
		if (Status === "paused") throw await this.failure(now, "is paused");
		if (!isRunning(now))
			throw await this.failure(now, OOMKilled ? "ran out of memory" : `exited with code ${ExitCode}`);

		const restartsBefore = before.find(({ Id }) => Id === now.Id)?.RestartCount ?? 0;
		if (now.RestartCount > restartsBefore) throw await this.failure(now, "exited, and Docker restarted it");

		const lastProbe = Health?.Log?.slice(-1).map(({ Output }) => Output);
		if (Health?.Status === "unhealthy") throw await this.failure(now, "is unhealthy", lastProbe);
	}

	#findObstacle(container: Container): Obstacle | undefined {
		const { host, hasRoute } = this.#target;
		const { readyMs } = this.#context;

		// Docker ends this state by itself, after the retries of the health check.
		const isStarting = this.#containers.some(
			(now) => now.Id === container.Id && isRunning(now) && now.State.Health?.Status === "starting",
		);
		if (isStarting) return { text: "is starting", limitMs: Number.POSITIVE_INFINITY };

		const detail = this.#failingCheck(container);
		if (detail !== undefined) return { text: "fails a check", limitMs: readyMs, detail };

		const ids = this.#routedIds(container);
		const advice = "Check its labels. To remove the last route on purpose, run docker compose up -d.";
		if (ids.length === 0) return hasRoute ? { text: "has no route", limitMs: routingMs, detail: advice } : undefined;

		const readings = readingsOf(this.#report, host.node, ids);
		if (readings.some(({ Reachable }) => Reachable === false)) return { text: "does not listen", limitMs: readyMs };

		const isReached = (id: string) => readings.some(({ ID, Reachable }) => ID === id && Reachable === true);
		const lacking = ids.flatMap((id) => (isReached(id) ? balancersWithout(this.#report, host.node, id) : host.node));
		if (lacking.length === 0) return undefined;
		return { text: `is not used by the balancer on ${[...new Set(lacking)].sort().join(", ")}`, limitMs: routingMs };
	}

	async #neverReady(container: Container, { text, limitMs, detail }: Obstacle): Promise<BadVersion> {
		const services = instancesOf([container], this.#instances).map(({ service }) => service);
		const details = detail === undefined ? await this.#target.host.agent.routeProblems(services) : [detail];
		return this.failure(container, `${text} after ${seconds(limitMs)}`, details);
	}

	#sample({ container, baseline }: Candidate): Sample {
		const { host, action } = this.#target;
		const own = (report: TrafficReport) => readingsOf(report, host.node, this.#routedIds(container));
		const previous = (report: TrafficReport) => readingsOf(report, host.node, this.#previous.ids);

		// If the previous version gets no requests any more, its earlier ones are the comparison.
		const meanwhile = countsBetween(previous(baseline), previous(this.#report));
		const isSimultaneous =
			action === "start-first" && meanwhile.Requests > 0 && previous(this.#report).some(({ InRotation }) => InRotation);
		return {
			own: countsBetween(own(baseline), own(this.#report)),
			previous: isSimultaneous ? meanwhile : countsBetween([], previous(this.#previous.report)),
			isSimultaneous,
			isEjected: own(this.#report).some(({ Ejected }) => Ejected),
		};
	}

	#routedIds(container: Container): readonly string[] {
		return instancesOf([container], this.#instances).flatMap(({ id, hasRoute }) => (hasRoute ? id : []));
	}

	#failingCheck(container: Container): string | undefined {
		return instancesOf([container], this.#instances).find(({ failingCheck }) => failingCheck)?.failingCheck;
	}
}
