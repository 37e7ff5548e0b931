import type { DeploymentProgress, DeploymentResult } from "../../../../lib/deployments.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import type { DeployAgent } from "../adapters/agent.ts";
import { type Context, polls } from "../context.ts";
import { Halt } from "../errors.ts";
import { type Container, shortId } from "../plan/container.ts";

/** The agent limits the note of a change. */
const resultLengthMax = 500;

/** The project's lock in the cluster, with the record from which the next run continues after an interruption. */
export class Journal {
	readonly #agent: DeployAgent;
	readonly #project: string;
	readonly #author: string;
	readonly #context: Context;
	#since = "";
	#pending = new Map<string, readonly string[]>();

	constructor(agent: DeployAgent, project: string, author: string, context: Context) {
		this.#agent = agent;
		this.#project = project;
		this.#author = author;
		this.#context = context;
	}

	get pending(): DeploymentProgress["Pending"] {
		return Object.fromEntries(this.#pending);
	}

	async read() {
		const lock = await this.#agent.readLock(this.#project);
		this.#pending = new Map(Object.entries(lock.progress?.Pending ?? {}));
		return lock;
	}

	/** Takes the lock, and returns whether it had to wait. */
	async lock(): Promise<boolean> {
		const { output } = this.#context;
		let awaited: string | undefined;

		for await (const _ of polls(this.#context)) {
			const { holder, progress } = await this.read();
			const deployment = `deployment of ${this.#project}${progress ? ` that ${progress.Author} began at ${progress.Since}` : ""}`;
			this.#since = this.#now();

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

	/** Notes the containers that a rollback of `SERVICE@NODE` keeps. */
	open(key: string, containers: readonly Container[]): void {
		this.#pending.set(key, containers.map(shortId));
	}

	settle(key: string): void {
		this.#pending.delete(key);
	}

	/** Stores the notes, which also proves that we still have the lock. Fails with `Halt`. */
	async save(): Promise<void> {
		const isSaved = await this.#write().catch((error: unknown) => {
			throw new Halt(`cannot confirm the project's lock: ${errorMessage(error)}`);
		});
		if (!isSaved) throw new Halt("another deployment has taken the project's lock");
	}

	async finish(outcome: DeploymentResult["Outcome"], text: string): Promise<void> {
		await this.save();
		const result = { Outcome: outcome, Time: this.#now(), Text: text.slice(0, resultLengthMax) };
		await this.#agent.writeResult(this.#project, result, this.#author);
	}

	#write(): Promise<boolean> {
		return this.#agent.writeLock(this.#project, { Author: this.#author, Since: this.#since, Pending: this.pending });
	}

	#now(): string {
		return new Date(this.#context.clock.nowMs()).toISOString().replace(/\.\d+/, "");
	}
}
