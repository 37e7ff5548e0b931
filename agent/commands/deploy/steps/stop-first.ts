import type { Context } from "../context.ts";
import { deployError } from "../errors.ts";
import { type Container, isAmong, isRunning, isUnstarted, listNames } from "../plan/container.ts";
import type { Recreation } from "../plan/rescue.ts";
import { drain, drainForRollback, removeContainers, returnToRotation, runHooks, setMaintenance } from "./drain.ts";
import { Monitor } from "./monitor.ts";
import { Rollout } from "./rollout.ts";
import { restoreContainer, type SavedContainer, saveContainer } from "./saved-container.ts";

/** New requests wait meanwhile, by default for 15 seconds at most, so most of that time must remain for the start. */
const holding = { mode: "hold", deadlineMs: 5_000 } as const;
const defaultStopSeconds = 10;

/** Holds new requests, and lets Compose recreate the containers. A rollback creates the previous ones again. */
export class StopFirst extends Rollout {
	readonly #saved: SavedContainer[] = [];

	async apply(): Promise<void> {
		const { target, context, monitor } = this;
		await monitor.recordPreviousVersion();
		await this.#save();

		// Only Compose can run these hooks, and copy these files into a successor.
		const { configs, secrets, pre_start, post_start } = target.service.definition;
		const needsCompose = (configs ?? secrets ?? pre_start ?? post_start) !== undefined;
		const mayStartReplaced = target.containers.some(isRunning);
		await this.#guard(target.containers, { mayStartReplaced, mayStartSuccessors: !needsCompose });

		const unconfirmed = await drain(target, target.containers, holding, context);
		if (unconfirmed.length > 0)
			throw deployError(`the balancer on ${unconfirmed.join(", ")} has not confirmed the draining`);
		context.output.line(`  stopping ${listNames(target.containers)}${target.where}`);
		await Promise.all(target.containers.map((container) => runHooks("pre_stop", target, container, context)));

		const startMs = context.clock.monotonicMs();
		await this.composeUp("--force-recreate");
		await target.host.endGuard();

		// A successor has the same name, and can inherit the maintenance.
		const containers = await this.containers();
		await setMaintenance(target, containers, "off");
		await this.verify(monitor.awaitReady(containers, startMs));
		await this.verify(monitor.watch());
	}

	async rollBack(context: Context): Promise<string | undefined> {
		const { target } = this;
		const containers = await this.containers();
		const added = containers.filter((container) => !isAmong(target.containers, container));
		if (added.length === 0 && containers.length === target.containers.length && containers.every(isRunning)) {
			await target.host.endGuard();
			await returnToRotation(target, containers, context);
			return undefined;
		}

		if (!target.previous.some(isRunning)) return "the previous version was not running";
		const hasRun = !added.every(isUnstarted);
		if (hasRun && target.dataPath !== undefined && target.service.failureAction !== "rollback")
			return `the new version may have migrated the data in ${target.dataPath} (failure_action: rollback overrides this)`;

		await drainForRollback(target, added, holding, context);
		await this.#restore(containers, context);
		return undefined;
	}

	/** Recreates untouched containers that shared the network of one that a rollback has replaced. */
	async reattach(context: Context): Promise<void> {
		const { target } = this;
		const modes = (await target.host.containers()).map(({ Id }) => `container:${Id}`);
		const isCutOff = ({ HostConfig: { NetworkMode } }: Container) =>
			NetworkMode.startsWith("container:") && !modes.includes(NetworkMode);
		if (!target.previous.filter(isRunning).some(isCutOff)) return;

		await this.#save();
		await this.#restore(await this.containers(), context);
	}

	#guard(
		replaced: readonly Container[],
		choices: Pick<Recreation, "mayStartReplaced" | "mayStartSuccessors">,
	): Promise<void> {
		const { host, service } = this.target;
		const stopTimesMs = replaced.map(({ Config }) => 1_000 * (Config.StopTimeout ?? defaultStopSeconds));
		return host.guard(service.name, {
			...choices,
			replaced: replaced.map(({ Id }) => Id),
			graceMs: Math.max(0, ...stopTimesMs),
		});
	}

	async #save(): Promise<void> {
		for (const container of this.target.previous) this.#saved.push(await saveContainer(this.target, container));
	}

	async #restore(present: readonly Container[], context: Context): Promise<void> {
		const { target } = this;
		const { engine } = target.host;
		const startMs = context.clock.monotonicMs();
		context.output.line(`  restoring ${listNames(target.previous)}${target.where}`);

		// The copies come first, so that each anonymous volume belongs to a container at all times.
		const copies = new Map<string, string>();
		for (const saved of this.#saved) copies.set(await restoreContainer(target, saved), saved.container.Name);

		await this.#guard(present, { mayStartReplaced: false, mayStartSuccessors: true });
		await removeContainers(target, present, context);
		for (const [id, name] of copies) {
			await engine.rename(id, name);
			await engine.start(id);
		}
		await target.host.endGuard();

		const restored = await this.containers();
		await setMaintenance(target, restored, "off");
		await Promise.all(restored.map((container) => runHooks("post_start", target, container, context)));
		await new Monitor({ ...target, hasRoute: target.hadRoute }, context).awaitReady(restored, startMs);
	}
}
