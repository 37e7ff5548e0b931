/**
 * Moves the files of disco-template from one version of a service to the other. They know no standby, so maintenance
 * keeps a container out of them, and each step waits until every file has been loaded.
 */
import type { Standby } from "../../protocol/catalog/deployments.ts";
import { type Context, pollTicks } from "../context.ts";
import { deployError, FileBehind } from "../errors.ts";
import { formatSeconds } from "../output.ts";
import { type Container, type Instance, instancesOf, isRunning, listNames } from "../plan/container.ts";
import { commandMs, explainLag, type FileReading, type FileView, findProgress, listFileNames } from "../plan/files.ts";
import { hasConnections } from "./commands.ts";
import type { Run } from "./run-context.ts";
import type { Target } from "./target.ts";

const pollMs = 50;
/** After a reload, nginx's previous workers still take requests from connections that were used in the last second. */
const reloadMs = 1_200;
/** How long requests get to finish if the container's connections cannot be seen. */
const blindDrainMs = 2_000;
/** How long a file may be behind before a deployment begins. */
const startMsMax = 10_000;

/** The change that the files must load. */
export interface Change {
	/** Completes the sentence "the file has not been loaded ...". */
	readonly text: string;
	readonly instances: readonly Instance[];
	/** The files before the change. */
	readonly before: FileView;
	/** The files that would select the previous version if it were healthy. */
	readonly files: readonly string[];
	/** Those of them that did select it. */
	readonly filesInUse: readonly string[];
	/** Whether each file in use must list one of the instances. */
	readonly isAddition: boolean;
	/** Returns the index that a file with this instance must reach; 0 if the instance has not changed. */
	findIndex(id: string, view: FileView): number;
}

/** Controls one service on one host. */
export class FileGate {
	/** Set once the files have been loaded with new containers. */
	hasAdmitted = false;
	/** Set once a previous container has been taken out of the files. */
	hasWithdrawn = false;
	readonly #target: Target;
	readonly #files: Pick<Change, "files" | "filesInUse">;
	#standbys: readonly Standby[] = [];
	/** When the files were first seen without a container, by its ID. */
	readonly #withdrawnMs = new Map<string, number>();

	constructor(target: Target) {
		this.#target = target;
		const filesInUse = target.called.flatMap(({ files, isLeftOut }) => (isLeftOut ? [] : files));
		this.#files = { files: listFileNames(target.called), filesInUse };
	}

	/** Keeps all new containers of the service out of the files, until `admit` is called. */
	async beginStandby({ project }: Run, except: readonly Container[]): Promise<void> {
		const { called, service, host } = this.#target;
		const Name = service.definition.container_name ?? `${project}-${service.name}`;
		const Except = except.map((container) => container.Name);

		this.#standbys = [...new Set(called.map((each) => each.service))].map((Service) => ({ Service, Name, Except }));
		for (const standby of this.#standbys) await host.agent.setStandby(standby, true);
	}

	/** The waiting containers stay in maintenance for a few more seconds. */
	async endStandby(): Promise<void> {
		for (const standby of this.#standbys) await this.#target.host.agent.setStandby(standby, false);
		this.#standbys = [];
	}

	/** Ends the maintenance of containers, and waits until every file has been loaded with them. Throws `FileBehind`. */
	async admit(containers: readonly Container[], context: Context): Promise<void> {
		const confirm = await this.open(containers);
		await confirm(context);
	}

	/** The first half of `admit`. It returns the function that waits for the files. */
	async open(containers: readonly Container[]): Promise<(context: Context) => Promise<void>> {
		await this.endStandby();
		const { instances, before } = await this.#setMaintenance(containers, "off");
		for (const { Id } of containers) this.#withdrawnMs.delete(Id);

		const findIndex = (id: string) => {
			const earlier = before.instances.find((each) => each.id === id);
			return earlier?.drainIndex === undefined ? 0 : earlier.index + 1;
		};
		const change = { text: `with ${listNames(containers)}`, instances, before, isAddition: true, findIndex };

		return async (context) => {
			if (containers.length > 0) await this.#await(change, context);
			this.hasAdmitted = true;
		};
	}

	/** Drains containers, and waits until every file has been loaded without them. Throws `FileBehind`. */
	async withdraw(containers: readonly Container[], context: Context, mode: "drain" | "hold" = "drain"): Promise<void> {
		const listed = containers.filter((each) => isRunning(each) && !this.#withdrawnMs.has(each.Id));
		if (listed.length === 0) return;

		this.hasWithdrawn = true;
		const { instances, before } = await this.#setMaintenance(listed, mode);

		const findIndex = (id: string, view: FileView) =>
			view.instances.find((each) => each.id === id)?.drainIndex ?? Number.POSITIVE_INFINITY;
		await this.#await(
			{ text: `without ${listNames(listed)}`, instances, before, isAddition: false, findIndex },
			context,
		);
		for (const { Id } of listed) this.#withdrawnMs.set(Id, context.clock.monotonicMs());
	}

	/** Returns whether another machine can take the requests of these containers. */
	async hasPeers(containers: readonly Container[]): Promise<boolean> {
		const { agent } = this.#target.host;
		const ids = instancesOf(containers, await agent.instances()).map(({ id }) => id);
		return (await agent.files(ids)).instances.some(({ hasPeers }) => hasPeers);
	}

	/** Waits until the withdrawn containers have no connections. Without a deadline, it waits only for the reload. */
	async awaitIdle(
		containers: readonly Container[],
		{ deadlineMs, onPoll }: { readonly deadlineMs?: number; readonly onPoll?: () => Promise<void> },
		context: Context,
	): Promise<void> {
		const { host, onHost } = this.#target;
		const { clock, output } = context;
		const instances = await host.agent.instances();

		for (const container of containers.filter(({ Id }) => this.#withdrawnMs.has(Id))) {
			output.showWaiting(`draining ${container.Name}`);
			const ports = instancesOf([container], instances).flatMap(({ id }) => /:(\d+)$/.exec(id)?.[1] ?? []);

			for await (const _ of pollTicks(context, 2 * pollMs)) {
				const elapsedMs = clock.monotonicMs() - (this.#withdrawnMs.get(container.Id) ?? 0);
				if (elapsedMs < reloadMs) continue;
				if (deadlineMs === undefined) break;

				const isBusy = await hasConnections(host.engine, container, ports.map(Number), context);
				if (!(isBusy ?? elapsedMs < blindDrainMs)) break;

				if (elapsedMs >= deadlineMs) {
					output.line(`  connections to ${container.Name}${onHost} are still open after ${formatSeconds(deadlineMs)}`);
					break;
				}
				await onPoll?.();
			}
		}
	}

	async #setMaintenance(containers: readonly Container[], mode: "off" | "drain" | "hold") {
		const { agent } = this.#target.host;
		const instances = instancesOf(containers, await agent.instances());
		const ids = instances.map(({ id }) => id);

		const before = await agent.files(ids);
		await agent.setMaintenance(ids, mode);
		return { instances, before };
	}

	async #await(change: Omit<Change, "files" | "filesInUse">, context: Context): Promise<void> {
		const { host, onHost } = this.#target;
		const writtenMs = new Map<string, number>();
		context.output.showWaiting("waiting for disco-template");

		for await (const elapsedMs of pollTicks(context, pollMs)) {
			const view = await host.agent.files(change.instances.map(({ id }) => id));
			const hasSettled = (name: string) => {
				writtenMs.set(name, writtenMs.get(name) ?? elapsedMs);
				return elapsedMs - (writtenMs.get(name) ?? 0) >= commandMs;
			};

			const [lag] = findLags({ ...change, ...this.#files }, view, hasSettled);
			if (lag === undefined) return;
			if (elapsedMs >= context.readyMs)
				throw new FileBehind(`${lag.name} has not been loaded ${change.text}${onHost}: ${lag.reason}`);
		}
	}
}

/** Returns the files that do not have the change yet. */
export function findLags(change: Change, view: FileView, hasSettled: (name: string) => boolean) {
	// A tool that has started since the survey counts too. A tool does not say that it would leave out an instance in
	// maintenance, so a withdrawal relies on what it said before.
	const wasNoUser = ({ id, name }: FileReading) =>
		!change.isAddition && change.before.readings.some((each) => each.id === id && each.name === name && !each.isUser);
	const users = view.readings.filter((each) => each.isUser && !wasNoUser(each));

	return [...new Set([...change.files, ...users.map(({ name }) => name)])].flatMap((name) => {
		const reason = findLag(name, change, view, hasSettled);
		return reason === undefined ? [] : { name, reason };
	});
}

/** Returns why a file does not have the change yet, or undefined if it has. */
function findLag(name: string, change: Change, view: FileView, hasSettled: (name: string) => boolean) {
	const readings = view.readings.filter((each) => each.name === name);
	// A container that has left the catalog needs no confirmation, because it no longer serves anybody.
	if (readings.length === 0) return change.isAddition || view.instances.length > 0 ? explainLag(undefined) : undefined;

	const isLeftOut = readings.every(({ leftOut }) => leftOut !== undefined);
	if (change.isAddition && isLeftOut && change.filesInUse.includes(name)) return readings[0]?.leftOut;

	const changedAt = change.before.readings.find((each) => each.name === name)?.changedAt;
	const lagging = readings.find((reading) => {
		// An instance that the file leaves out anyway does not change it.
		const index = reading.leftOut === undefined ? change.findIndex(reading.id, view) : 0;
		const progress = findProgress(reading, index, changedAt);
		return progress === "behind" || (progress === "written" && !hasSettled(name));
	});
	return lagging && explainLag(lagging);
}

/**
 * Refuses a deployment whose new containers would not reach a file. With start first, only a lost tool is a reason,
 * because the new version may be what a failed file needs, and the old one keeps serving meanwhile.
 */
export async function requireCurrentFiles(target: Target, context: Context): Promise<void> {
	const { action, called, containers, host, service } = target;
	if (listFileNames(called).length === 0 || target.obsolete.length === 0) return;

	const ids = instancesOf(containers, await host.agent.instances()).map(({ id }) => id);
	for await (const elapsedMs of pollTicks(context)) {
		const lagging = (await host.agent.files(ids)).readings.find(
			({ isUser, state, hasProxyProblem }) =>
				isUser && (action === "stop-first" ? state !== "rendered" || hasProxyProblem : state === "stale"),
		);
		if (lagging === undefined) return;

		if (elapsedMs >= startMsMax)
			throw deployError(
				`${lagging.name} would keep the old containers of ${service.name}, because ${explainLag(lagging)}. Nothing was replaced. Get that tool working again, and repeat this command. If you no longer need it, disable its unit, start it once more, and stop it`,
			);
		context.output.showWaiting("waiting for disco-template");
	}
}
