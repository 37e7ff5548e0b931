import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { isSuccessReply } from "./parse-replies.ts";
import { formatStepCommand, type Goal, plan, type Step, stepServerName } from "./reconcile.ts";
import type { RunningProcess } from "./running-process.ts";
import type { RunningServer } from "./server.ts";
import type { ServerOptions } from "./server-options.ts";

/** The desired state of a backend, which is derived from the instances of its service. */
export interface BackendGoal extends Pick<Goal, "servers" | "hasCookies" | "holdsRequests"> {
	/** Increases with each change. */
	readonly generation: number;
	/** Whether servers may be added to and removed from this backend, provided that HAProxy supports it. */
	readonly mayAdd: boolean;
	/** The options that follow the weight on each server's line. */
	readonly options: ServerOptions;
}

/** A command that HAProxy rejected. */
interface Rejection {
	readonly server: string;
	/** A message with the command, HAProxy's reply and advice. */
	readonly text: string;
	/** Whether a reload could achieve what the command could not. */
	readonly mayReload: boolean;
}

interface Options {
	readonly name: string;
	readonly process: RunningProcess;
	/** Name of the socket in messages. */
	readonly socket: string;
	readonly clock: Clock;
	readonly log: Logger;
	readonly goal: () => BackendGoal | undefined;
	/**
	 * Whether a reload command is available. Without one, a weight that cannot be changed at runtime keeps its old value.
	 */
	readonly canReload: boolean;
	/** Called when the backend has reached the state of this generation. */
	readonly onApplied: (generation: number) => void;
	/** Called with HAProxy's reply when a server could not be added. */
	readonly onAddRefused: (reply: string) => void;
}

/** The maximum number of attempts to bring a backend to its goal before an error is reported. */
const roundsMax = 3;

/**
 * Matches the rejections that neither prove that the backend cannot add servers nor call for a reload: either the
 * backend has changed since its state was read, or the socket does not permit changes.
 */
const transientRejection = /^(?:Already exists|No such backend|Permission denied)/i;
/** Matches the rejection of a weight that the backend's balancing algorithm cannot change at runtime. */
const staticWeightRejection = /static LB algorithm/i;
const permissionRejection = /^Permission denied/i;
const unknownServerRejection = /^No such server/i;
const serverInUseRejection = /connection|session|queue/i;

/** Describes a rejected command. `reason` is the first line of HAProxy's reply. */
function createRejection(server: string, command: string, reason: string): Rejection {
	const advice = permissionRejection.test(reason) ? '; add "level admin" to its "stats socket" line' : "";
	return {
		server,
		text: `rejected "${command}": ${reason}${advice}`,
		mayReload: !transientRejection.test(reason),
	};
}

/**
 * Manages one backend in one HAProxy process. It sends the commands that bring the backend to its goal, and remembers
 * which kinds of commands HAProxy rejects.
 */
export class TargetBackend {
	readonly #options: Options;
	/** The generation of the last goal that the backend reached. */
	#appliedGeneration: number | undefined;
	/** The servers that are no longer needed, each with the time when it was first seen in maintenance. */
	#stoppedAtMs = new Map<string, number>();
	/** Servers that HAProxy can never remove. */
	readonly #unremovable = new Set<string>();
	#missingItems: readonly string[] = [];
	/** Whether this process always rejects `add server`. */
	#cannotAdd = false;
	/** Whether this process rejects weights other than 0 and the initial weight. */
	#hasStaticWeights = false;
	/** The servers with an agent check that have been ready in this process (see `Goal.seenReady`). */
	readonly #seenReady = new Set<string>();
	/** The weights named in the last warning about weights that cannot be set. */
	#reportedWeights = "";

	constructor(options: Options) {
		this.#options = options;
	}

	/**
	 * The items that the running process will only have after a reload: the backend (`api`), or some of its servers
	 * (`api/s1`).
	 */
	get missingItems(): readonly string[] {
		return this.#missingItems;
	}

	/** Forgets what was learned about the previous process. */
	reset(): void {
		this.#appliedGeneration = undefined;
		this.#stoppedAtMs.clear();
		this.#unremovable.clear();
		this.#cannotAdd = false;
		this.#hasStaticWeights = false;
		this.#seenReady.clear();
	}

	/** Records that the running process does not have this backend. */
	markMissing(): void {
		this.#missingItems = [this.#options.name];
	}

	/**
	 * Brings the backend to its goal, starting from its current `servers`. Each round plans the steps, sends them and
	 * reads the servers again. Returns an error message if the backend still differs from its goal after `roundsMax`
	 * rounds.
	 */
	async converge(servers: readonly RunningServer[]): Promise<string | undefined> {
		const { name, process, goal: currentGoal } = this.#options;
		let current = servers;
		let rejections: readonly Rejection[] = [];
		let generation: number | undefined;

		for (let round = 0; round < roundsMax; round++) {
			const goal = currentGoal();
			if (goal === undefined) return undefined;

			// Restart the round count when the goal has changed.
			if (goal.generation !== generation) round = 0;
			generation = goal.generation;

			const steps = this.#planAndRecord(goal, current);
			if (steps.length === 0) {
				this.#markApplied(goal);
				return undefined;
			}

			rejections = await this.#applySteps(goal, steps);
			current = (await process.servers(name)).get(name) ?? [];
		}

		const fixableByReload = rejections.filter(({ mayReload }) => mayReload).map(({ server }) => `${name}/${server}`);
		this.#missingItems = [...new Set([...this.#missingItems, ...fixableByReload])];
		return (
			rejections[0]?.text ??
			`backend ${name} still differs from the catalog after ${roundsMax} attempts; is another program changing it?`
		);
	}

	/**
	 * Returns the steps from the current servers to the goal. Also records which servers can be removed, and which
	 * changes require a reload.
	 */
	#planAndRecord(goal: BackendGoal, current: readonly RunningServer[]): readonly Step[] {
		const { name, process, canReload } = this.#options;
		for (const { name: server, state, agent } of current) {
			if (state === "ready" && agent === "on") this.#seenReady.add(server);
		}

		const canAdd = goal.mayAdd && process.features.addsServers && !this.#cannotAdd;
		const { steps, missing, weights, removable } = plan(current, {
			servers: goal.servers,
			canAdd,
			hasCookies: goal.hasCookies === true,
			holdsRequests: goal.holdsRequests === true,
			checked: goal.options.checked,
			agentChecked: goal.options.agentChecked,
			staticWeights: this.#hasStaticWeights,
			seenReady: this.#seenReady,
		});

		if (!canReload) this.#reportWeights(weights);
		this.#missingItems = (canReload ? [...missing, ...weights] : missing).map((server) => `${name}/${server}`);
		this.#recordStopped(canAdd ? removable : [], current);
		return steps;
	}

	#recordStopped(unneeded: readonly string[], current: readonly RunningServer[]): void {
		if (unneeded.length === 0 && !this.hasUnneeded) return;
		const nowMs = this.#options.clock.monotonicMs();
		const inMaintenance = new Set(current.filter(({ state }) => state === "maint").map(({ name }) => name));
		const stopped = unneeded.filter((server) => inMaintenance.has(server));
		this.#stoppedAtMs = new Map(stopped.map((server) => [server, this.#stoppedAtMs.get(server) ?? nowMs]));
	}

	/**
	 * Records that no steps are left for this goal. It is reported as applied only if nothing is waiting for a reload.
	 */
	#markApplied({ generation }: BackendGoal): void {
		if (this.#appliedGeneration === generation) return;
		this.#appliedGeneration = generation;
		if (this.#missingItems.length === 0) this.#options.onApplied(generation);
	}

	/** Warns about servers that keep their old weight because HAProxy cannot be reloaded. */
	#reportWeights(weights: readonly string[]): void {
		const text = weights.join(", ");
		if (text === this.#reportedWeights) return;
		this.#reportedWeights = text;

		if (text === "") return;
		this.#options.log.warn(
			`haproxy backend ${this.#options.name}: cannot set ${text}: the backend's balancing algorithm requires a reload to change weights; set "reload" in the haproxy block`,
		);
	}

	/** Sends the commands for all steps, except for steps that depend on a rejected one. Returns the rejections. */
	async #applySteps(goal: BackendGoal, steps: readonly Step[]): Promise<readonly Rejection[]> {
		const rejections: Rejection[] = [];
		/** Servers that were not added or still have their old address. They must not become ready. */
		const blockedServers = new Set<string>();

		for (const step of steps) {
			const server = stepServerName(step);
			if (step.kind === "add" && this.#cannotAdd) blockedServers.add(server);
			const takesOutOfService = step.kind === "state" && step.state !== "ready";
			if (blockedServers.has(server) && !takesOutOfService) continue;

			const command = formatStepCommand(this.#options.name, step, (name) => goal.options.socketText(name) ?? "");
			const reply = await this.#options.process.sendChange(command, { experimental: step.kind === "add" });
			if (isSuccessReply(reply)) continue;

			const [reason = ""] = reply.split("\n");
			if (step.kind === "weight" && staticWeightRejection.test(reason)) {
				// This is not an error, because the next round's plan no longer tries to set such weights.
				this.#hasStaticWeights = true;
				continue;
			}

			const rejection = createRejection(server, command, reason);
			rejections.push(rejection);
			// If the socket does not permit changes, the remaining commands would be rejected too.
			if (permissionRejection.test(reason)) break;

			if (step.kind === "add" || step.kind === "address") blockedServers.add(server);
			if (step.kind === "add" && rejection.mayReload) this.#disableAdding(rejection, reason);
		}

		return rejections;
	}

	#disableAdding({ text }: Rejection, reason: string): void {
		const { log, socket, onAddRefused } = this.#options;
		this.#cannotAdd = true;
		log.warn(`haproxy at ${socket}: ${text}`);
		onAddRefused(reason);
	}

	get hasUnneeded(): boolean {
		return this.#stoppedAtMs.size > 0;
	}

	/** Returns the unneeded servers that have been in maintenance for at least `delayMs`. */
	removable(delayMs: number): readonly string[] {
		const latestMs = this.#options.clock.monotonicMs() - delayMs;
		return [...this.#stoppedAtMs]
			.filter(([server, stoppedAtMs]) => stoppedAtMs <= latestMs && !this.#unremovable.has(server))
			.map(([server]) => server);
	}

	/** Removes a server, if it has no requests and no idle connections. */
	async remove(server: string): Promise<void> {
		const { name, process } = this.#options;
		const reply = await process.sendChange(`del server ${name}/${server}`, { experimental: true });

		if (isSuccessReply(reply) || unknownServerRejection.test(reply)) {
			this.#stoppedAtMs.delete(server);
			return;
		}

		// A server that still has requests or idle connections is retried at the next poll. Any other reason is permanent.
		if (!serverInUseRejection.test(reply)) this.#unremovable.add(server);
	}
}
