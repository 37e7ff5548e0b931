import type { DeploymentResult } from "../../../lib/deployments.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { type Context, polls } from "./context.ts";
import { describeContainers, describeRollback, describeTarget, reportService, summarize } from "./describe.ts";
import { BadVersion, Halt } from "./errors.ts";
import { type Report, type ServiceReport, seconds } from "./output.ts";
import { isAmong, isRunning, listNames } from "./plan/container.ts";
import { drain, removeContainers, returnToRotation, setMaintenance } from "./steps/drain.ts";
import { Job } from "./steps/job.ts";
import type { Journal } from "./steps/journal.ts";
import type { Rollout } from "./steps/rollout.ts";
import { StartFirst } from "./steps/start-first.ts";
import { StopFirst } from "./steps/stop-first.ts";
import type { Target } from "./steps/target.ts";

/** Streams get this long to end, or the service's `stop_grace_period` if that is longer. */
const drainMsMin = 30_000;

const strategies = { job: Job, start: StartFirst, "start-first": StartFirst, "stop-first": StopFirst };

/**
 * Runs a plan in two phases. The first brings all new versions into service, and can be rolled back as a whole.
 * The second removes the old containers.
 */
export class Deployment {
	readonly #targets: readonly Target[];
	readonly #journal: Journal;
	readonly #context: Context;
	/** For the steps that Ctrl-C must not cut short. */
	readonly #uninterrupted: Context;
	readonly #begun: Rollout[] = [];
	/** Says for each target which version it has after a failure. */
	readonly #fates = new Map<Target, string>();
	#isCommitted = false;

	constructor(targets: readonly Target[], journal: Journal, context: Context) {
		this.#targets = targets;
		this.#journal = journal;
		this.#context = context;
		this.#uninterrupted = { ...context, signal: new AbortController().signal };
	}

	async run(startMs: number): Promise<Report> {
		try {
			await this.#applyAll();
			await this.#drainAll();
			await this.#commit();
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			return this.#fail(error);
		}

		const ignored = this.#begun.find(({ ignoredFailure }) => ignoredFailure)?.ignoredFailure;
		if (ignored !== undefined) return this.#finish("failed", `Deployed, although ${ignored.message}.`, ignored.message);
		return this.#finish("deployed", `Deployed in ${seconds(this.#context.clock.monotonicMs() - startMs)}.`);
	}

	async #applyAll(): Promise<void> {
		for (const target of this.#targets) {
			for (const line of describeTarget(target, this.#targets)) this.#context.output.line(line);
			if (target.action === "none") continue;

			const rollout = new strategies[target.action](target, this.#context);
			await this.#awaitDependencies(rollout);
			await this.#checkAll();

			this.#journal.open(target.key, target.previous);
			await this.#journal.save();
			this.#begun.push(rollout);
			await rollout.apply();
		}

		// Services that replace nothing share one watch, so that a first start does not take that time for each.
		for (const rollout of this.#begun) {
			if (rollout.target.action === "start") await rollout.verify(rollout.monitor.watch());
		}
	}

	/** Applies `condition: service_healthy`, which Compose ignores with `--no-deps`. */
	async #awaitDependencies({ target: { service, host }, monitor }: Rollout): Promise<void> {
		for (const [name, { condition, required }] of Object.entries(service.definition.depends_on ?? {})) {
			if (condition !== "service_healthy" || required === false) continue;

			for await (const _ of polls(this.#context)) {
				const unready = (await host.containers(name)).find(({ State }) => State.Health?.Status !== "healthy");
				if (unready === undefined) break;
				if (!isRunning(unready) || unready.State.Health?.Status !== "starting")
					throw await monitor.failure(unready, `passes no health check, and ${service.name} depends on that`);
			}
		}
	}

	async #checkAll(): Promise<void> {
		for (const rollout of this.#begun) await rollout.verify(rollout.monitor.check());
		this.#context.signal.throwIfAborted();
	}

	async #drainAll(): Promise<void> {
		const { clock } = this.#context;
		const startMs = clock.monotonicMs();

		for (const rollout of this.#begun) {
			const { target } = rollout;
			const { obsolete } = await rollout.partition();
			const deadlineMs = Math.max(drainMsMin, target.service.graceMs);
			const options = { mode: "drain", deadlineMs, startMs, meanwhile: () => this.#checkAll() } as const;

			const unconfirmed = await drain(target, obsolete, options, this.#context);
			if (unconfirmed.length > 0)
				throw new Halt(
					`the balancer on ${unconfirmed.join(", ")} has not confirmed the draining of ${listNames(obsolete)}`,
				);
		}
		await this.#checkAll();
	}

	async #commit(): Promise<void> {
		const parts = await Promise.all(
			this.#begun.map(async (each) => ({ target: each.target, ...(await each.partition()) })),
		);
		for (const { target, current } of parts) this.#journal.open(target.key, current);
		await this.#journal.save();
		this.#isCommitted = true;

		// An old container may need its dependencies until it has stopped.
		for (const { target, obsolete } of parts.reverse()) {
			await removeContainers(target, obsolete, this.#uninterrupted);
			if (obsolete.length > 0) this.#context.output.line(`  drained and removed ${listNames(obsolete)}${target.where}`);
			this.#journal.settle(target.key);
		}
	}

	async #fail(error: DiscoError): Promise<Report> {
		this.#printError(error);
		const isOwnText = error instanceof BadVersion || error instanceof Halt || error === this.#context.signal.reason;
		const cause = isOwnText ? error.message : "a host or a balancer failed";
		const unfinished = "The deployment is unfinished. Fix the cause, and run disco deploy again.";
		if (error instanceof Halt || this.#isCommitted) return this.#finish("failed", unfinished, cause);

		const culprits = this.#begun.filter(
			({ target }) => error instanceof BadVersion && target.service.name === error.service,
		);
		const mustPause = culprits.some(({ target }) => target.service.failureAction === "pause");
		try {
			await this.#journal.save();
			if (mustPause) await this.#pause(culprits);
			else await this.#rollBackAll(culprits);
		} catch (next) {
			this.#printError(next);
		}

		const services = this.#begun.filter(({ target }) => target.action !== "job").map(({ target }) => target);
		if (mustPause) return this.#finish("failed", `Paused, as failure_action says. ${unfinished}`, cause);
		if (services.length === 0) return this.#finish("failed", "Failed before any service was replaced.", cause);
		if (this.#targets.some(({ key }) => key in this.#journal.pending)) return this.#finish("failed", unfinished, cause);
		return this.#finish("rolled-back", describeRollback(services), cause);
	}

	/** Keeps the failed containers for inspection, but sends the requests to the previous version where that still runs. */
	async #pause(culprits: readonly Rollout[]): Promise<void> {
		for (const rollout of culprits) {
			const { target } = rollout;
			const containers = await rollout.containers();
			const previous = containers.filter((container) => isAmong(target.previous, container));
			if (!previous.some(isRunning)) continue;

			await returnToRotation(target, previous, this.#uninterrupted);
			await setMaintenance(
				target,
				containers.filter((container) => !previous.includes(container)),
				"pause",
			);
		}
	}

	async #rollBackAll(culprits: readonly Rollout[]): Promise<void> {
		// Overlapping versions go first, because that is quick. Recreated containers need their dependencies to start.
		const overlapping = this.#begun.filter((rollout) => rollout instanceof StartFirst).reverse();
		const urgent = overlapping.filter((rollout) => culprits.includes(rollout));

		for (const rollout of new Set([...urgent, ...overlapping, ...this.#begun])) {
			const { target } = rollout;
			try {
				const obstacle = await rollout.rollBack(this.#uninterrupted);
				this.#fates.set(target, obstacle === undefined ? "rolled back" : `not rolled back, because ${obstacle}`);
				if (obstacle === undefined || target.action === "job") this.#journal.settle(target.key);
			} catch (error) {
				// The other hosts are still rolled back.
				this.#printError(error);
				this.#fates.set(target, "the rollback failed");
			}
		}

		for (const target of this.#targets) {
			if (this.#fates.has(target) || !target.service.definition.network_mode?.startsWith("service:")) continue;

			await new StopFirst(target, this.#context).reattach(this.#uninterrupted).catch((error: unknown) => {
				this.#printError(error);
				this.#fates.set(target, "it has lost its network");
				this.#journal.open(target.key, target.previous);
			});
		}
	}

	#printError(error: unknown): void {
		if (!(error instanceof DiscoError)) throw error;
		const { output } = this.#context;
		const isBadVersion = error instanceof BadVersion;
		const message = isBadVersion ? error.message : output.redactor.redact(error.message);
		const details = isBadVersion ? error.details : [];

		output.line(`  ${message}${details.length === 0 ? "" : ". Its last output:"}`);
		output.details(details);
	}

	async #finish(outcome: DeploymentResult["Outcome"], text: string, cause?: string): Promise<Report> {
		const { output } = this.#context;
		const changed = this.#targets.filter(({ action }) => action !== "none");
		const verb = { deployed: "Deployed", "rolled-back": "Rolled back", failed: "Failed" }[outcome];
		const summary =
			cause === undefined ? `${verb} ${summarize(changed)}` : `${verb}: ${cause}. Change: ${summarize(changed)}`;
		await this.#journal
			.finish(outcome, summary)
			.catch((error: unknown) => output.warn(`failed to record the result: ${errorMessage(error)}`));

		const needsOverview = outcome === "failed" || (outcome === "rolled-back" && changed.length > 1);
		if (needsOverview) output.line("Current state:");

		const services: ServiceReport[] = [];
		for (const target of this.#targets) {
			// The report says so if a host does not respond.
			const report = reportService(target, await target.host.containers(target.service.name).catch(() => undefined));
			services.push(report);
			if (!needsOverview || target.action === "none") continue;

			const fate =
				this.#fates.get(target) ??
				(this.#begun.some((each) => each.target === target) ? "not rolled back" : "untouched");
			output.line(`  ${target.service.name}${target.where}: ${describeContainers(report.Containers)}; ${fate}`);
		}
		return { Outcome: outcome, Text: text, Services: services };
	}
}
