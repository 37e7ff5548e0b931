import { deployError } from "../errors.ts";
import { type Container, isAmong, isRunning, serviceName } from "../plan/container.ts";
import { isCalledDirectly } from "../plan/plan.ts";
import { awaitBalancers } from "./balancers.ts";
import { awaitDockerHealth } from "./docker-health.ts";
import { setMaintenance } from "./drain.ts";
import { Rollout } from "./rollout.ts";
import type { Run } from "./run-context.ts";
import { startCounting, watch } from "./watch.ts";

/**
 * Starts the new containers next to the old ones, in standby, where the balancers probe them but send them no requests.
 * Once they are ready, all balancers switch over. The old containers keep running, so a rollback only has to switch
 * back.
 */
export class StartFirst extends Rollout {
	#started: readonly Container[] = [];
	/** Whether other services connect to this one directly. */
	#isConnectedTo = false;

	protected override get mustListen(): boolean {
		return this.#isConnectedTo;
	}

	/**
	 * Ensures that a service's new containers will start in standby on all hosts, and waits until every balancer has
	 * confirmed that.
	 */
	static async prepare(rollouts: readonly StartFirst[], run: Run): Promise<void> {
		const routedRollouts = rollouts.filter(({ target }) => target.hasRoute);
		const [first] = routedRollouts;
		if (first === undefined) return;

		for (const rollout of routedRollouts) rollout.#keepServingCurrentVersion(run);
		await run.journal.save();

		const members = run.routes.baseline.members.all.filter(({ container }) =>
			routedRollouts.some(({ target }) => isAmong(target.containers, container)),
		);
		const services = members.map(({ instance }) => instance.service);

		// A balancer reports the role `none` until it has seen the journal's new entry.
		await awaitBalancers(first.target.host.agent, services, run, {
			change: "that new containers stay in standby",
			findLagging: ({ readings }) =>
				readings
					.filter(({ Node, ID }) => members.some(({ host, instance }) => host.node === Node && instance.id === ID))
					.flatMap(({ Role, balancer }) => (Role === "none" ? balancer : [])),
		});
	}

	/**
	 * Names the containers that serve, which puts all others in standby. If an interrupted run has already switched to a
	 * version, that version keeps serving.
	 */
	#keepServingCurrentVersion(run: Run): void {
		const { key, containers, previous } = this.target;
		const recordedNames = run.journal.switches.get(key)?.Serving ?? [];
		const serving = containers.filter((container) => isRunning(container) && recordedNames.includes(container.Name));
		this.#setServing(serving.length > 0 ? serving : previous);
	}

	/** Switches visitors to the new version on all hosts at the same time, and watches it. */
	static async switchOver(rollouts: readonly StartFirst[], run: Run): Promise<void> {
		await startCounting(rollouts, run);
		await run.checkContainers();

		for (const rollout of rollouts) {
			rollout.#setServing(rollout.#started);
			rollout.monitor.switchOn();
		}
		await run.journal.save();

		await StartFirst.#switchFiles(
			rollouts.filter(({ target }) => isCalledDirectly(target)),
			run,
		);
		await watch(rollouts, run);
	}

	/** No file loses an old container before all files have the new ones. */
	static async #switchFiles(rollouts: readonly StartFirst[], run: Run): Promise<void> {
		const hosts = rollouts.map(({ target }) => target.host);
		await awaitDockerHealth(hosts, run, () => run.checkContainers());

		for (const rollout of rollouts) await rollout.files.admit(rollout.#started, run);
		await run.checkContainers();
		for (const rollout of rollouts) await rollout.files.withdraw((await rollout.partition()).obsolete, run);
	}

	/**
	 * Starts a single container first, so that a bad version is detected early, and then starts the others in batches.
	 */
	async apply(): Promise<void> {
		const { target, run, monitor } = this;
		const { service } = target;
		this.#isConnectedTo =
			!target.hasRoute && ((await this.dependents.inspectUsage(run)).isListening || (await this.takesConnections()));
		await this.requireCopy();
		await this.removeStopped();

		if (isCalledDirectly(target)) {
			// An interrupted run may have drained the previous version.
			await setMaintenance(target, target.previous, "off");
			await this.files.beginStandby(run, target.previous);
		}

		while (this.#started.length < service.replicas) {
			const batchSize = this.#started.length === 0 ? 1 : service.parallelism;
			const startMs = run.clock.monotonicMs();
			const current = await this.#scaleTo(Math.min(service.replicas, this.#started.length + batchSize));

			const added = current.filter((container) => !isAmong(this.#started, container));
			if (added.length === 0) throw deployError(`Compose did not add a container to ${service.name}${target.onHost}`);

			this.#started = current;
			this.track(added, startMs);
			await this.awaitStep(monitor.waitUntil("ready"));
		}
	}

	/**
	 * Ensures that at least `count` containers of the new version are running, and returns them. An interrupted run may
	 * have left more than that, possibly in maintenance.
	 */
	async #scaleTo(count: number): Promise<readonly Container[]> {
		const { name } = this.target.service;
		const before = await this.partition();
		const untested = before.current.filter((each) => !isAmong(this.target.previous, each));
		if (isCalledDirectly(this.target)) await setMaintenance(this.target, untested, "drain");
		else await setMaintenance(this.target, before.current, "off");

		// Compose's scale includes the service's old containers, but not those from before a rename.
		const obsolete = before.obsolete.filter((container) => serviceName(container) === name);
		await this.composeUp(
			"--no-recreate",
			`--scale=${name}=${obsolete.length + Math.max(count, before.current.length)}`,
		);
		return (await this.partition()).current;
	}

	override get rollbackTurn() {
		return this.target.dependents.length === 0 && !this.files.hasAdmitted ? "last" : "in order";
	}

	override switchBack(): void {
		if (this.target.previous.some(isRunning)) this.#setServing(this.target.previous);
	}

	/** Records in the journal that only these containers of the service may receive requests. */
	#setServing(containers: readonly Container[]): void {
		const { key, service, hasRoute, containers: before } = this.target;
		if (!hasRoute) return;

		// `PROJECT-SERVICE` is the prefix of the names that Compose will give the new containers.
		const Names = [`${this.run.project}-${service.name}`, ...before.map(({ Name }) => Name)];
		this.run.journal.switches.set(key, { Names, Serving: containers.map(({ Name }) => Name) });
	}

	async rollBack(run: Run): Promise<string | undefined> {
		const { target } = this;
		const { previous, added } = await this.splitByVersion();
		if (isCalledDirectly(target) && !this.files.hasAdmitted) await setMaintenance(target, added, "drain");
		await this.files.endStandby();

		// Keep the new containers if the service existed before, but has no working version to return to.
		const hadRun = (container: Container) =>
			isRunning(container) || isAmong(target.previous.filter(isRunning), container);
		if (target.containers.length > 0 && !previous.some(hadRun) && added.length > 0) {
			run.journal.switches.delete(target.key);
			if (isCalledDirectly(target)) await setMaintenance(target, added, "off");
			return "no previous version is running";
		}

		await this.removeAdded(run);
		await this.dependents.refresh(run);
		await this.releaseDependents(run);
		return undefined;
	}
}
