import type { Context } from "../context.ts";
import { type Container, isAmong, isRunning, listNames } from "../plan/container.ts";
import { drainForRollback, removeContainers, returnToRotation, setMaintenance } from "./drain.ts";
import { Rollout } from "./rollout.ts";

const rollbackDrainMs = 10_000;

/** Adds containers next to the obsolete ones, if there are any. Those keep running, so a rollback only ends their maintenance. */
export class StartFirst extends Rollout {
	async apply(): Promise<void> {
		const { target, context, monitor } = this;
		const { service, action } = target;
		await monitor.recordPreviousVersion();

		// Compose would start these again.
		const stopped = target.obsolete.filter(({ State }) => ["created", "exited", "dead"].includes(State.Status));
		await removeContainers(target, stopped, context);

		let started: readonly Container[] = [];
		while (started.length < service.replicas) {
			const isCanary = action === "start-first" && started.length === 0;
			const step = action === "start" ? service.replicas : isCanary ? 1 : service.parallelism;
			const startMs = context.clock.monotonicMs();
			const current = await this.#scaleTo(Math.min(service.replicas, started.length + step));

			const added = current.filter((container) => !isAmong(started, container));
			await this.verify(monitor.awaitReady(added, startMs));
			if (isCanary) await this.verify(monitor.watch());
			started = current;
		}

		await setMaintenance(target, target.obsolete, "drain");
	}

	/** Runs at least `count` containers of the new version. An interrupted run may have left more, also in maintenance. */
	async #scaleTo(count: number): Promise<readonly Container[]> {
		const before = await this.partition();
		await setMaintenance(this.target, before.current, "off");

		const total = before.obsolete.length + Math.max(count, before.current.length);
		await this.composeUp("--no-recreate", `--scale=${this.target.service.name}=${total}`);
		return (await this.partition()).current;
	}

	async rollBack(context: Context): Promise<string | undefined> {
		const { target } = this;
		const containers = await this.containers();
		const previous = containers.filter((container) => isAmong(target.previous, container));
		const added = containers.filter((container) => !previous.includes(container));
		await returnToRotation(target, previous, context);

		if (!previous.some(isRunning) && added.length > 0) return "no previous version runs";
		if (added.length === 0)
			return target.action === "start" && target.obsolete.length === 0 ? "it has no other version" : undefined;

		await drainForRollback(target, added, { mode: "drain", deadlineMs: rollbackDrainMs }, context);
		await removeContainers(target, added, context);
		context.output.line(`  removed ${listNames(added)}${target.where}`);
		return undefined;
	}
}
