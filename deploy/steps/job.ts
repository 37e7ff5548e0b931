import { pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, hasCompleted, isRunning, listNames } from "../plan/container.ts";
import { Rollout } from "./rollout.ts";

/** Runs a service to completion, such as a migration. A job has no timeout, and is never stopped or undone. */
export class Job extends Rollout {
	async apply(): Promise<void> {
		const { clock, output } = this.run;
		const { containers: before, host, obsolete, onHost } = this.target;
		const startMs = clock.monotonicMs();

		// An interrupted deployment may have left the job running. If that run succeeds and is up to date, it is not
		// repeated.
		const earlierRun = before.some(isRunning) ? await this.#awaitExit() : undefined;
		const isDone = obsolete.length === 0 && earlierRun?.every(hasCompleted) === true;

		// Compose reuses an unchanged container, whose log still contains earlier runs. Note the time, so that an error
		// shows only this run's lines.
		const sinceMs = await host.engine.nowMs();
		if (!isDone) await this.composeUp(...(obsolete.length > 0 ? ["--force-recreate"] : []));

		const ended = await this.#awaitExit();
		const failed = ended.find((container) => !hasCompleted(container));
		if (failed !== undefined)
			throw await this.monitor.containerError(failed, `exited with code ${failed.State.ExitCode}`, [], sinceMs);

		output.line(`  ${listNames(ended)}${onHost} completed in ${formatSeconds(clock.monotonicMs() - startMs)}`);
	}

	async rollBack(): Promise<string> {
		return "a job cannot be undone";
	}

	async #awaitExit(): Promise<readonly Container[]> {
		let containers: readonly Container[] = [];
		this.run.output.showWaiting(`running ${this.target.service.name}`);

		for await (const elapsedMs of pollTicks(this.run)) {
			containers = await this.containers();

			// With `restart: on-failure`, a migration retries until its database accepts connections, so allow it some time.
			const willRetry = containers.some(({ State }) => State.Status === "restarting" && State.ExitCode !== 0);
			if (willRetry && elapsedMs < this.run.readyMs) continue;
			if (!containers.some(isRunning)) break;
		}
		return containers;
	}
}
