import type { TrafficCounts } from "../../../../lib/api/index.ts";
import { InOrder } from "../../../../lib/async/in-order.ts";
import type { DeploymentProgress, DeploymentResult, Gates, Switch } from "../../../../lib/catalog/deployments.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import { noCounts } from "../../../../lib/traffic/index.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { type Context, polls } from "../context.ts";
import { Halt } from "../errors.ts";
import { type Container, shortId } from "../plan/container.ts";

/** The agent limits the length of a change's note. */
const resultLengthMax = 500;
/** The balancers keep their request history for this long. */
const historyMs = 3_600_000;

/**
 * The project's lock in the cluster, and the record stored in it. The record tells the balancers which containers may
 * serve, and lets the next run resume after an interruption. Changes take effect on `save`.
 */
export class Journal {
	readonly author: string;
	/** Keyed by `SERVICE@NODE`. */
	readonly switches = new Map<string, Switch>();
	/**
	 * The held containers (`NAME@NODE`), keyed by the step that holds them, because several steps can hold the same
	 * proxy.
	 */
	readonly held = new Map<object, readonly string[]>();
	/** The containers (`CONTAINER@NODE`) whose health command has passed. */
	readonly healthy = new Set<string>();
	/** The usual traffic of each route, as recorded by a recent unsuccessful run. */
	usual: ReadonlyMap<string, TrafficCounts> = new Map();
	readonly #agent: DeployAgent;
	readonly #project: string;
	readonly #context: Context;
	readonly #writes = new InOrder();
	#since = "";
	#pending = new Map<string, readonly string[]>();

	constructor(agent: DeployAgent, project: string, author: string, context: Context) {
		this.author = author;
		this.#agent = agent;
		this.#project = project;
		this.#context = context;
	}

	get pending(): DeploymentProgress["Pending"] {
		return Object.fromEntries(this.#pending);
	}

	async read() {
		const lock = await this.#agent.readLock(this.#project);
		const { Pending = {}, Gates, Usual = {}, Since = "" } = lock.progress ?? {};
		this.#pending = new Map(Object.entries(Pending));

		const isRecent = this.#context.clock.nowMs() - Date.parse(Since) < historyMs;
		const usual = isRecent ? Object.entries(Usual) : [];
		this.usual = new Map(usual.map(([route, counts]) => [route, { ...noCounts, ...counts }]));

		this.switches.clear();
		this.healthy.clear();
		for (const [key, each] of Object.entries(Gates?.Switches ?? {})) this.switches.set(key, each);
		for (const name of Gates?.Healthy ?? []) this.healthy.add(name);
		this.#dropSettledGates();
		return lock;
	}

	/** Acquires the lock, and returns whether it had to wait. */
	async lock(): Promise<boolean> {
		const { output } = this.#context;
		let awaited: string | undefined;

		for await (const _ of polls(this.#context)) {
			const { holder, progress } = await this.read();
			const origin = progress ? ` that ${progress.Author} began at ${progress.Since}` : "";
			const deployment = `deployment of ${this.#project}${origin}`;
			this.#since = this.now();

			if (holder === "none" && (await this.#write())) {
				if (this.#pending.size > 0) output.line(`Continuing the unfinished ${deployment}.`);
				break;
			}
			if (holder === "other" && awaited !== deployment) {
				output.line(`Waiting for the ${deployment}.`);
				awaited = deployment;
			}
		}
		return awaited !== undefined;
	}

	/** Marks `SERVICE@NODE` as pending, and records the containers that a rollback would keep. */
	open(key: string, containers: readonly Container[]): void {
		this.#pending.set(key, containers.map(shortId));
	}

	settle(key: string): void {
		this.#pending.delete(key);
		this.switches.delete(key);
	}

	/** Stores the record, which also proves that we still hold the lock. Throws `Halt` on failure. */
	async save(): Promise<void> {
		const isSaved = await this.#write().catch((error: unknown) => {
			throw new Halt(`cannot confirm the project's lock: ${errorMessage(error)}`);
		});
		if (!isSaved) throw new Halt("another deployment has taken the project's lock");
	}

	async finish(outcome: DeploymentResult["Outcome"], text: string): Promise<void> {
		this.held.clear();
		if (outcome === "deployed") this.usual = new Map();
		this.#dropSettledGates();
		await this.save();

		const result = { Outcome: outcome, Time: this.now(), Text: text.slice(0, resultLengthMax) };
		await this.#agent.writeResult(this.#project, result, this.author);
	}

	now(): string {
		return new Date(this.#context.clock.nowMs()).toISOString().replace(/\.\d+/, "");
	}

	/**
	 * Keeps gates only for an unfinished deployment, so that the status can always explain why a container is in standby.
	 */
	#dropSettledGates(): void {
		for (const key of this.switches.keys()) if (!this.#pending.has(key)) this.switches.delete(key);
		if (this.#pending.size === 0) this.healthy.clear();
	}

	#write(): Promise<boolean> {
		return this.#writes.run(() => {
			const gates: Gates = {
				Switches: Object.fromEntries(this.switches),
				Held: [...new Set([...this.held.values()].flat())],
				Healthy: [...this.healthy],
			};
			const hasGates = this.switches.size + this.held.size + this.healthy.size > 0;

			const Usual = Object.fromEntries([...this.usual].map(([route, counts]) => [route, { ...counts }]));
			const progress = {
				Author: this.author,
				Since: this.#since,
				Pending: this.pending,
				...(this.usual.size > 0 && { Usual }),
			};
			return this.#agent.writeLock(this.#project, hasGates ? { ...progress, Gates: gates } : progress);
		});
	}
}
