import { errorMessage } from "../../../../lib/errors.ts";
import { pollTicks } from "../context.ts";
import { BadVersion } from "../errors.ts";
import { formatSeconds } from "../output.ts";
import {
	type Container,
	hasCompleted,
	type Instance,
	instancesOf,
	isAmong,
	isRunning,
	isStarting,
	listNames,
} from "../plan/container.ts";
import { selectReadings } from "../plan/readings.ts";
import { balancerMsMax, readBalancers } from "./balancers.ts";
import { listensCommand, RepeatedCommand } from "./commands.ts";
import { EarlyHealthCheck } from "./docker-health.ts";
import { Prober } from "./prober.ts";
import {
	findProbingObstacle,
	findRotationObstacle,
	notListeningObstacle,
	type Obstacle,
	routingMsMax,
	timedObstacle,
} from "./readiness.ts";
import type { Run } from "./run-context.ts";
import { readContainers, type Target } from "./target.ts";

/**
 * An obstacle is a reason why a container cannot move on to its next phase yet. Each obstacle has a time limit, which
 * restarts when the kind of obstacle changes. So that alternating obstacles cannot delay a deployment forever, the
 * total wait is capped at this multiple of the limit.
 */
const limitFactorMax = 4;

/** A new container that is being monitored. */
interface Candidate {
	container: Container;
	readonly startMs: number;
	/** A container is `ready` once it may receive requests, and `serving` once all balancers send it requests. */
	phase: "starting" | "ready" | "serving";
	readySinceMs: number;
	/** The kind of the current obstacle, when that kind began, and when the first obstacle of any kind appeared. */
	obstacle: { readonly kind: string; readonly sinceMs: number; readonly firstMs: number } | undefined;
	/** Runs the container's health command. */
	health: EarlyHealthCheck | undefined;
	/** Checks whether the container listens on a port. */
	listener: RepeatedCommand | undefined;
}

export interface MonitorOptions {
	/**
	 * Allows a container to restart or be unhealthy during startup. This is used if it does not replace a working
	 * version.
	 */
	readonly isLenient: boolean;
}

/**
 * Follows the new containers of one service on one host, from `starting` through `ready` to `serving`. Its methods
 * throw `BadVersion` if a container fails.
 */
export class Monitor {
	/** Set by the caller once the balancers are allowed to send requests to the containers. */
	isSwitchedOn = false;
	/**
	 * Set by the caller if other services connect to this one directly, so that a container is ready only once it
	 * listens.
	 */
	mustListen = false;
	readonly #target: Target;
	readonly #run: Run;
	readonly #isLenient: boolean;
	#prober: Prober;
	#candidates: Candidate[] = [];
	#instances: readonly Instance[] = [];

	constructor(target: Target, run: Run, { isLenient }: MonitorOptions) {
		this.#target = target;
		this.#run = run;
		this.#isLenient = isLenient;
		this.#prober = new Prober(target.host.agent, run.clock);
	}

	get containers(): readonly Container[] {
		return this.#candidates.map(({ container }) => container);
	}

	/** Returns how long all containers have been ready, or undefined unless all of them are serving. */
	get servingMs(): number | undefined {
		if (this.#candidates.some(({ phase }) => phase !== "serving")) return undefined;
		return this.#run.clock.monotonicMs() - Math.max(...this.#candidates.map(({ readySinceMs }) => readySinceMs));
	}

	get isStarting(): boolean {
		return this.#candidates.some(({ phase }) => phase === "starting");
	}

	/** Starts monitoring these containers, which were started at `startMs`. */
	track(containers: readonly Container[], startMs: number): void {
		const initialState = { startMs, readySinceMs: 0, obstacle: undefined, health: undefined, listener: undefined };
		this.#candidates.push(
			...containers.map((container): Candidate => ({ container, phase: "starting", ...initialState })),
		);
	}

	/** Stops monitoring all containers, and no longer requires their routes to exist. */
	untrackAll(): void {
		this.#run.routes.stopExpecting(this.containers);
		this.#candidates = [];
	}

	/** Waits until all containers have reached a phase. */
	async waitUntil(phase: "ready" | "serving"): Promise<void> {
		const isBehind = (candidate: Candidate) => candidate.phase !== phase && candidate.phase !== "serving";
		if (!this.#candidates.some(isBehind)) return;
		this.#run.output.showWaiting(`starting ${listNames(this.containers)}`);

		for await (const _ of pollTicks(this.#run)) {
			await this.check();
			if (!this.#candidates.some(isBehind)) return;
		}
	}

	/** Advances each container to its next phase if it is ready. Throws if a container has exited or fails a check. */
	async check(): Promise<void> {
		if (this.#candidates.length === 0) return;

		const [containers, instances] = await Promise.all([
			readContainers(this.#target),
			this.#target.host.agent.instances(),
		]);
		this.#instances = instancesOf(this.containers, instances);

		for (const candidate of this.#candidates) {
			const latest = containers.find(({ Id }) => Id === candidate.container.Id);
			if (latest === undefined) throw await this.containerError(candidate.container, "was removed by another program");
			await this.#checkProcess(candidate, latest);
		}

		// Check the containers themselves first, and then the routes of those that have passed or were switched on.
		const starting = this.#candidates.filter(({ phase }) => phase === "starting");
		const obstacles = new Map<Candidate, Obstacle | undefined>();
		for (const candidate of starting) obstacles.set(candidate, await this.#findStartObstacle(candidate));

		const unblocked = starting.filter((candidate) => obstacles.get(candidate) === undefined);
		const switchedOn = this.#candidates.filter(({ phase }) => phase === "ready" && this.isSwitchedOn);
		const routeObstacles = await this.#findRouteObstacles([...unblocked, ...switchedOn]);
		for (const [candidate, obstacle] of routeObstacles) obstacles.set(candidate, obstacle);

		for (const [candidate, obstacle] of obstacles) await this.#advance(candidate, obstacle);
	}

	/**
	 * Returns an error that consists of the container's name and `text`, with the container's last log lines as details.
	 */
	containerError(
		container: Container,
		text: string,
		details: readonly string[] = [],
		sinceMs = 0,
	): Promise<BadVersion> {
		return this.errorWithLog(`${container.Name}${this.#target.onHost} ${text}`, container, details, sinceMs);
	}

	/** Returns an error with this message, and with a container's last log lines as details. */
	async errorWithLog(message: string, container = this.containers[0], details: readonly string[] = [], sinceMs = 0) {
		const { host, service } = this.#target;
		const readLog = async () => (container === undefined ? [] : host.engine.lastLogLines(container.Id, sinceMs));
		const log = await readLog().catch((error: unknown) => [`failed to read its log: ${errorMessage(error)}`]);
		return new BadVersion(service.name, message, [...details, ...log]);
	}

	/**
	 * Throws if a container has exited, restarted or become unhealthy. In lenient mode, it first gets time to recover.
	 */
	async #checkProcess(candidate: Candidate, latest: Container): Promise<void> {
		const hasRestarted = latest.RestartCount > candidate.container.RestartCount;
		candidate.container = latest;
		if (this.#isCompletedTask(latest)) return;

		const { Status, ExitCode, OOMKilled, Health } = latest.State;
		const failingCheck = candidate.phase === "starting" ? undefined : this.#failingCheck(latest);
		const isUnhealthy = Health?.Status === "unhealthy";

		const isInGracePeriod = this.#isLenient && this.#run.clock.monotonicMs() - candidate.startMs < this.#run.readyMs;
		const mayRecover = isRunning(latest) || Status === "restarting";
		if (isInGracePeriod && mayRecover) {
			if (hasRestarted || !isRunning(latest) || isUnhealthy || failingCheck !== undefined)
				this.#resetToStarting(candidate);
			return;
		}

		if (Status === "paused") throw await this.containerError(latest, "is paused");
		if (!isRunning(latest))
			throw await this.containerError(latest, OOMKilled ? "ran out of memory" : `exited with code ${ExitCode}`);
		if (hasRestarted) throw await this.containerError(latest, "exited and was restarted by Docker");
		if (isUnhealthy)
			throw await this.containerError(
				latest,
				"is unhealthy",
				Health.Log?.slice(-1).map(({ Output }) => Output),
			);
		if (failingCheck !== undefined) throw await this.containerError(latest, "fails a check", [failingCheck]);
	}

	/** Returns whether the container is a one-off task that has finished, as opposed to a server that has exited. */
	#isCompletedTask(container: Container): boolean {
		const { hasRoute, containers: before } = this.#target;
		return !hasRoute && !before.some(isRunning) && hasCompleted(container);
	}

	#resetToStarting(candidate: Candidate): void {
		Object.assign(candidate, { phase: "starting", obstacle: undefined, health: undefined, listener: undefined });
		this.#prober = new Prober(this.#target.host.agent, this.#run.clock);
	}

	/** Returns why a container cannot be probed yet. */
	async #findStartObstacle(candidate: Candidate): Promise<Obstacle | undefined> {
		const { container } = candidate;
		const { readyMs } = this.#run;
		if (this.#isCompletedTask(container)) return undefined;

		// The `starts` obstacle needs no time limit. `#checkProcess` limits how long a container may be stopped or
		// unhealthy, and Docker marks it as unhealthy once its health check has run out of retries.
		const isRecovering = !isRunning(container) || container.State.Health?.Status === "unhealthy";
		if (isRecovering || (isStarting(container) && !(await this.#passesHealthCommand(candidate))))
			return { kind: "starts", text: "", limitMs: Number.POSITIVE_INFINITY };

		const detail = this.#failingCheck(container);
		if (detail !== undefined) return timedObstacle("fails a check", readyMs, detail);

		const advice = "Check its labels. To remove the last route on purpose, run docker compose up -d.";
		if (this.#routedInstances(container).length > 0) return undefined;
		if (this.#target.hasRoute) return timedObstacle("has no route", routingMsMax, advice);

		return (await this.#listensIfNeeded(candidate)) ? undefined : notListeningObstacle(readyMs);
	}

	#passesHealthCommand(candidate: Candidate): Promise<boolean> {
		candidate.health ??= new EarlyHealthCheck(this.#target, candidate.container, this.#run);
		return candidate.health.hasPassed();
	}

	/** Returns false while a container that must listen does not. A container with a health check is not tested. */
	async #listensIfNeeded(candidate: Candidate): Promise<boolean> {
		const { container } = candidate;
		if (!this.mustListen || container.State.Health !== undefined) return true;

		candidate.listener ??= new RepeatedCommand(this.#target.host.engine, container, listensCommand, this.#run.clock);
		if (await candidate.listener.hasSucceeded()) return true;

		// grep exits with 1 or 2 if it finds nothing. Any other code means that the image has no grep, so we cannot tell
		// and let the container pass.
		return ![undefined, 1, 2].includes(candidate.listener.exitCode);
	}

	/**
	 * Returns each container's obstacle on its routes, if any. A `starting` container must pass its probes, and a `ready`
	 * one must be in use by all balancers.
	 */
	async #findRouteObstacles(candidates: readonly Candidate[]): Promise<readonly [Candidate, Obstacle | undefined][]> {
		const target = this.#target;
		const { routes, readyMs } = this.#run;
		const startingInstances = this.#findInstancesInPhase(candidates, "starting");
		const readyInstances = this.#findInstancesInPhase(candidates, "ready");

		const probed = await this.#prober.read(this.#findServicesToQuery(startingInstances), ({ Node, ID }) =>
			startingInstances.some(({ id }) => id === ID && Node === target.host.node),
		);
		const rotation = await readBalancers(target.host.agent, this.#findServicesToQuery(readyInstances));

		return candidates.map((candidate) => {
			const { container, phase } = candidate;
			const view = phase === "starting" ? probed : rotation;
			const instances = this.#routedInstances(container);
			if (instances.length === 0) return [candidate, undefined];
			if (!view.isComplete)
				return [
					candidate,
					{ kind: "unknown", text: `cannot be checked, because ${view.reason}`, limitMs: balancerMsMax },
				];

			const ids = instances.map(({ id }) => id);
			const readings = selectReadings(view.readings, target.host.node, ids);
			const state = { target, container, instances, baseline: routes.baseline, readyMs, report: view.report, readings };
			if (phase !== "starting") return [candidate, findRotationObstacle(state)];

			const obstacle = findProbingObstacle(state);
			// The container has passed its probes, so its routes must not disappear from now on.
			if (obstacle === undefined) for (const { route } of readings) routes.expect(route, container);
			return [candidate, obstacle];
		});
	}

	/** Returns the routed instances of the candidates that are in this phase. */
	#findInstancesInPhase(candidates: readonly Candidate[], phase: Candidate["phase"]): readonly Instance[] {
		return candidates
			.filter((each) => each.phase === phase)
			.flatMap(({ container }) => this.#routedInstances(container));
	}

	/**
	 * Returns the services under which the balancers report these instances' routes. This includes the previous version's
	 * services, because during a rename the balancers still report a route under the old name.
	 */
	#findServicesToQuery(instances: readonly Instance[]): string[] {
		if (instances.length === 0) return [];

		const previousInstances = this.#run.routes.baseline.members.all
			.filter(({ container }) => isAmong(this.#target.containers, container))
			.map(({ instance }) => instance);
		return [...new Set([...instances, ...previousInstances].map(({ service }) => service))];
	}

	/** Moves a container to its next phase if it has no obstacle. Throws if an obstacle has outlasted its time limit. */
	async #advance(candidate: Candidate, obstacle: Obstacle | undefined): Promise<void> {
		const { container, startMs } = candidate;
		const { clock, output, readyMs } = this.#run;
		const nowMs = clock.monotonicMs();

		if (obstacle !== undefined) {
			const { kind, limitMs } = obstacle;
			// The time that the container spent starting up does not count towards any limit.
			const earlier = candidate.obstacle?.kind === "starts" ? undefined : candidate.obstacle;
			const sinceMs = earlier?.kind === kind ? earlier.sinceMs : nowMs;
			candidate.obstacle = { kind, sinceMs, firstMs: earlier?.firstMs ?? nowMs };

			const exceedsTotalLimit = nowMs - candidate.obstacle.firstMs > limitFactorMax * Math.max(limitMs, readyMs);
			if (nowMs - sinceMs <= limitMs && !exceedsTotalLimit) return;
			if (!obstacle.passesOnTimeout) throw await this.#notReadyError(container, obstacle);
		}

		candidate.obstacle = undefined;
		if (candidate.phase === "ready") {
			candidate.phase = "serving";
			return;
		}

		if (candidate.readySinceMs === 0)
			output.line(`  started ${container.Name}${this.#target.onHost}, ready after ${formatSeconds(nowMs - startMs)}`);
		Object.assign(candidate, { phase: "ready", readySinceMs: nowMs });
	}

	async #notReadyError(container: Container, { isUnused, text, detail }: Obstacle): Promise<BadVersion> {
		const services = instancesOf([container], this.#instances).map(({ service }) => service);
		if (isUnused !== true) return this.containerError(container, text, detail === undefined ? [] : [detail]);

		// Only the balancer knows why it rejected a route.
		return this.containerError(container, text, await this.#target.host.agent.routeProblems(services));
	}

	#routedInstances(container: Container): readonly Instance[] {
		return instancesOf([container], this.#instances).filter(({ hasRoute }) => hasRoute);
	}

	#failingCheck(container: Container): string | undefined {
		return instancesOf([container], this.#instances).find(({ failingCheck }) => failingCheck)?.failingCheck;
	}
}
