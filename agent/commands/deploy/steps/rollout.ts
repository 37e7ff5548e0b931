import { errorMessage } from "../../../../lib/errors.ts";
import type { Context } from "../context.ts";
import { BadVersion } from "../errors.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { Monitor } from "./monitor.ts";
import type { Target } from "./target.ts";

/** The update of one service on one host. */
export abstract class Rollout {
	readonly target: Target;
	readonly monitor: Monitor;
	/** The first failure that `failure_action: continue` has passed over. */
	ignoredFailure: BadVersion | undefined;
	protected readonly context: Context;

	constructor(target: Target, context: Context) {
		this.target = target;
		this.context = context;
		this.monitor = new Monitor(target, context);
	}

	/** Brings the new version into service, in a way that `rollBack` can undo. */
	abstract apply(): Promise<void>;

	/** Returns why the new version stays, or undefined if the previous state is back. */
	abstract rollBack(context: Context): Promise<string | undefined>;

	containers(): Promise<readonly Container[]> {
		return this.target.host.containers(this.target.service.name);
	}

	/** Returns the containers that stay after the update, and those that still have to go. */
	async partition(): Promise<Record<"current" | "obsolete", readonly Container[]>> {
		const all = await this.containers();
		const obsolete = all.filter((container) => isAmong(this.target.obsolete, container));
		return { obsolete, current: all.filter((container) => !obsolete.includes(container)) };
	}

	/** Awaits a step of the monitor, and applies `failure_action: continue`. */
	async verify(step: Promise<void>): Promise<void> {
		try {
			await step;
		} catch (error) {
			if (!(error instanceof BadVersion) || this.target.service.failureAction !== "continue") throw error;
			this.context.output.line(`  ${error.message}; continuing, as failure_action says`);
			this.context.output.details(error.details);
			this.ignoredFailure ??= error;
			this.monitor.forget();
		}
	}

	protected async composeUp(...options: readonly string[]): Promise<void> {
		const { host, service, where } = this.target;
		this.context.signal.throwIfAborted();
		this.context.output.waiting(`starting ${service.name}`);

		await host.compose.up(service.name, options).catch((error: unknown) => {
			throw new BadVersion(service.name, `Compose failed to start ${service.name}${where}`, [errorMessage(error)]);
		});
	}
}
