import type { DeploymentResult } from "../../../lib/catalog/deployments.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { withoutAbortSignal } from "./context.ts";
import {
	createServiceReport,
	describeContainers,
	describeOutages,
	describeRollback,
	summarizeTargets,
} from "./describe.ts";
import { BadVersion, Halt } from "./errors.ts";
import { formatSeconds, type Report, type ServiceReport } from "./output.ts";
import { isAmong, isRunning } from "./plan/container.ts";
import { isTask } from "./plan/plan.ts";
import { awaitDockerHealth } from "./steps/docker-health.ts";
import { restartOrphans } from "./steps/orphans.ts";
import { printError, Recovery } from "./steps/recovery.ts";
import type { Rollout } from "./steps/rollout.ts";
import type { Outage } from "./steps/routes.ts";
import type { Run } from "./steps/run-context.ts";
import { type Plan, Sequence } from "./steps/sequence.ts";
import { StopFirst } from "./steps/stop-first.ts";
import { readContainers } from "./steps/target.ts";

/** A route that has just been switched or restored gets this long to respond before it counts as down. */
const settleMs = 3_000;

const unfinishedAdvice = "The deployment is unfinished. Fix the cause, and run disco deploy again.";

/** Runs a plan, rolls it back after a failure, and reports the actual outcome (docs/internals/deploy.md). */
export class Deployment {
	readonly #plan: Plan;
	readonly #sequence: Sequence;
	/** The context for the steps that Ctrl-C must not cut short. */
	readonly #run: Run;
	readonly #recovery: Recovery;
	/** The command-line options that select this project and its hosts, for use in suggested commands. */
	readonly #selectionFlags: string;

	constructor(plan: Plan, run: Omit<Run, "checkContainers">, selection: string) {
		this.#plan = plan;
		this.#sequence = new Sequence(plan, run);
		this.#run = withoutAbortSignal(this.#sequence.run);
		this.#recovery = new Recovery(this.#sequence.startedRollouts, this.#run);
		this.#selectionFlags = selection;
	}

	/** Whether the deployment has passed the point at which it could still be rolled back. */
	get isCommitted(): boolean {
		return this.#sequence.isCommitted;
	}

	async run(startMs: number): Promise<Report> {
		const sequence = this.#sequence;
		try {
			await sequence.apply();
			await sequence.retire();
			await sequence.commit();
			return await this.#finishSuccessfully(startMs);
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			return this.#fail(error);
		}
	}

	async #finishSuccessfully(startMs: number): Promise<Report> {
		const { routes, output, clock } = this.#run;
		const toleratedFailure = this.#sequence.startedRollouts.find(
			({ ignoredFailure }) => ignoredFailure,
		)?.ignoredFailure;

		const { outages, failingProbes, removedRoutes } = await routes.findOutages(settleMs, this.#run);
		for (const route of removedRoutes) output.line(`Warning: no container serves ${route} any more`);
		for (const { route, reason } of failingProbes)
			output.warn(
				`${route} works for visitors, but its probe fails, as it did before the deployment (${reason}); specify another path with ROUTE_PROBE`,
			);

		if (toleratedFailure !== undefined) {
			const text = `Deployed, although ${toleratedFailure.message}.${outages.length > 0 ? ` ${describeOutages(outages)}` : ""}`;
			return this.#finish("failed", text, toleratedFailure.message);
		}
		if (outages.length > 0) {
			const advice = "Fix the cause, or specify a working path with ROUTE_PROBE.";
			return this.#finish("failed", `Deployed, but ${describeOutages(outages)} ${advice}`, describeOutages(outages));
		}
		return this.#finish("deployed", `Deployed in ${formatSeconds(clock.monotonicMs() - startMs)}.`);
	}

	/** Rolls back after a failure, as far as that is safe, and reports the state in which the project is left. */
	async #fail(error: DiscoError): Promise<Report> {
		const { startedRollouts, isCommitted } = this.#sequence;
		const { output, journal, routes } = this.#run;
		printError(error, output);

		const cause = this.#describeCause(error);
		if (error instanceof Halt || isCommitted) return this.#finish("failed", unfinishedAdvice, cause);

		const failedRollouts = startedRollouts.filter(
			({ target }) => error instanceof BadVersion && target.service.name === error.service,
		);
		const mustPause = failedRollouts.some(({ target }) => target.service.failureAction === "pause");
		routes.forgetNewVersion();
		await this.#tryStep(() =>
			mustPause ? this.#recovery.pause(failedRollouts) : this.#recovery.rollBack(this.#plan.targets, failedRollouts),
		);
		await this.#tryStep(() => this.#restoreRoutes());

		const services = startedRollouts.filter(({ target }) => !isTask(target)).map(({ target }) => target);
		const isUnfinished = this.#plan.targets.some(({ key }) => key in journal.pending);
		const outages = await this.#tryStep(() => this.#findOutages());
		if (outages === undefined)
			return this.#finish("failed", `${unfinishedAdvice} The state of the routes is unknown.`, cause);
		if (outages.length > 0)
			return this.#finish("failed", `${describeOutages(outages)} ${this.#advise(outages, isUnfinished)}`, cause);

		const notRolledBack = this.#findNotRolledBack(failedRollouts);
		if (notRolledBack !== undefined) {
			const pauseNote = mustPause ? "Paused because failure_action is set to pause. " : "";
			const state = `${pauseNote}The failed version of ${notRolledBack.target.service.name} is still deployed.`;
			return this.#finish("failed", `${state} ${this.#advise([], true)}`, cause);
		}

		if (mustPause)
			return this.#finish("failed", `Paused because failure_action is set to pause. ${unfinishedAdvice}`, cause);
		if (services.length === 0) return this.#finish("failed", "Failed before any service was replaced.", cause);
		if (isUnfinished) return this.#finish("failed", unfinishedAdvice, cause);
		return this.#finish("rolled-back", describeRollback(services), cause);
	}

	/**
	 * Returns the cause of a failure as it is stored in the cluster. It must not include text from other programs, which
	 * may contain secrets.
	 */
	#describeCause(error: DiscoError): string {
		const isInterruption = error === this.#sequence.run.signal.reason;
		const isSafeToStore = error instanceof BadVersion || error instanceof Halt || isInterruption;
		return isSafeToStore ? error.message : "a host or a balancer failed";
	}

	/**
	 * Finds a failed rollout that was not rolled back, although a previous version exists that the user could return to.
	 */
	#findNotRolledBack(failedRollouts: readonly Rollout[]): Rollout | undefined {
		const hasStoppedPrevious = (rollout: Rollout) =>
			rollout instanceof StopFirst && rollout.target.previous.some(isRunning);

		return failedRollouts
			.filter(({ target }) => target.key in this.#run.journal.pending)
			.find((rollout) => hasStoppedPrevious(rollout) || this.#plan.unreleased?.includes(rollout.target.key));
	}

	/** Restarts any stopped orphans, and releases the requests that the balancers are still holding. */
	async #restoreRoutes(): Promise<void> {
		const run = this.#run;
		if (this.#sequence.hasStoppedOrphans) for (const orphans of this.#plan.orphans) await restartOrphans(orphans);

		run.journal.held.clear();
		await run.journal.save();
		await awaitDockerHealth(this.#plan.hosts, run, async () => {});
	}

	/** Returns the routes that are down, or worse than before, after a failed deployment. */
	async #findOutages(): Promise<readonly Outage[]> {
		const { routes, readyMs } = this.#run;

		// A restored version needs time to start, so wait for it as long as for a new one. If nothing was restored, there
		// is no reason to wait that long.
		const isRestored = [...this.#recovery.rollbackResults.values()].some((result) => result === "rolled back");
		const { outages, degraded } = await routes.findOutages(settleMs, this.#run, isRestored ? readyMs : settleMs);

		// Keep one entry per route. An outage takes precedence.
		const found = [...new Map([...degraded, ...outages].map((outage) => [outage.route, outage])).values()];
		if (found.length > 0) return found;

		// The balancers know no route for a service that has never run, so look for such services separately.
		const missing: Outage[] = [];
		for (const { target } of this.#sequence.startedRollouts) {
			const isRolledBack = this.#recovery.rollbackResults.get(target) === "rolled back";
			const shouldServe = !isRolledBack && target.hasRoute && target.service.replicas > 0;
			if (shouldServe && !(await readContainers(target)).some(isRunning))
				missing.push({ route: target.service.name + target.onHost, reason: "it has no running container" });
		}
		return missing;
	}

	/**
	 * Suggests the command that brings back a working version: `disco rollback` if an image has changed, and otherwise
	 * `disco deploy`.
	 */
	#advise(outages: readonly Outage[], isUnfinished: boolean): string {
		const formatCommand = (name: string, ...words: readonly string[]) =>
			["disco", name, this.#selectionFlags, ...words].filter(Boolean).join(" ");

		const unfinished = this.#plan.targets.filter(({ key }) => key in this.#run.journal.pending);
		const replaced = unfinished.filter(({ previous, obsolete }) =>
			previous.some((each) => isRunning(each) && isAmong(obsolete, each)),
		);
		const withNewImage = unfinished.filter(
			(target) => (target.hasNewImage && replaced.includes(target)) || this.#plan.unreleased?.includes(target.key),
		);
		const upgraded = [...new Set(withNewImage.map(({ service }) => service.name))];

		if (upgraded.length > 0) return `To run the previous image again: ${formatCommand("rollback", ...upgraded)}`;
		if (replaced.length > 0)
			return `To return to the previous version, restore the previous Compose file, and run: ${formatCommand("deploy")}`;
		if (isUnfinished) return `No working version exists. Fix the cause, and run: ${formatCommand("deploy")}`;

		const wasDown = outages.every(({ route }) => this.#run.routes.baseline.routes.get(route)?.probe?.State === "fails");
		const reason = wasDown
			? "The outage began before this deployment."
			: "The previous version is running, but its data may have changed.";
		return `${reason} Fix the cause, and run: ${formatCommand("deploy")}`;
	}

	/** Warns about failed requests if a stop-first update made the balancers hold requests, which may have timed out. */
	async #reportFailedRequests(): Promise<void> {
		const hasHeldRequests = this.#sequence.startedRollouts.some((rollout) => rollout instanceof StopFirst);
		const failedCount = hasHeldRequests ? await this.#run.routes.countFailures() : 0;
		if (failedCount > 0)
			this.#run.output.warn(
				`${failedCount} ${failedCount === 1 ? "request" : "requests"} failed during this deployment; if requests timed out while waiting for a container to start, raise ROUTE_HOLD`,
			);
	}

	/** Runs a step and prints its error instead of throwing it, because the remaining steps are still needed. */
	async #tryStep<Result>(step: () => Promise<Result>): Promise<Result | undefined> {
		try {
			return await step();
		} catch (error) {
			printError(error, this.#run.output);
			return undefined;
		}
	}

	/**
	 * Records the outcome in the cluster, and builds the report. Prints each service's state if `text` alone is not
	 * enough.
	 */
	async #finish(outcome: DeploymentResult["Outcome"], text: string, cause?: string): Promise<Report> {
		const { output, journal } = this.#run;
		const { targets } = this.#plan;
		const changed = targets.filter(({ action }) => action !== "none");

		const verb = { deployed: "Deployed", "rolled-back": "Rolled back", failed: "Failed" }[outcome];
		const change = summarizeTargets(changed) || "the removal of orphans";
		await journal
			.finish(outcome, cause === undefined ? `${verb} ${change}` : `${verb}: ${cause}. Change: ${change}`)
			.catch((error: unknown) => output.warn(`failed to record the result: ${errorMessage(error)}`));

		await this.#tryStep(() => this.#reportFailedRequests());

		const needsOverview = outcome === "failed" || (outcome === "rolled-back" && changed.length > 1);
		if (needsOverview) output.line("Current state:");

		const services: ServiceReport[] = [];
		for (const target of targets) {
			// If the host does not respond, the report lists the containers as unknown.
			const report = createServiceReport(target, await readContainers(target).catch(() => undefined));
			services.push(report);
			if (!needsOverview || target.action === "none") continue;

			const hasBegun = this.#sequence.startedRollouts.some((each) => each.target === target);
			const result = this.#recovery.rollbackResults.get(target) ?? (hasBegun ? "not rolled back" : "untouched");
			output.line(`  ${target.service.name}${target.onHost}: ${describeContainers(report.Containers)}; ${result}`);
		}
		return { Outcome: outcome, Text: text, Services: services };
	}
}
