import { DiscoError } from "../../../../lib/errors.ts";
import type { MaintenanceMode } from "../adapters/maintenance.ts";
import { type Context, pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, instancesOf, isRunning, listNames } from "../plan/container.ts";
import { findBalancersNotUsing, selectReadings } from "../plan/readings.ts";
import { awaitBalancers, balancerMsMax, readBalancers } from "./balancers.ts";
import type { NamedHost, Target } from "./target.ts";

/**
 * How long to drain an instance without a route. Its users, such as templates and DNS clients, cannot confirm that they
 * have dropped it.
 */
const unroutedDrainMs = 2_000;
/** A hook may run for this long, or for the service's `stop_grace_period` if that is longer. */
const hookMsMin = 60_000;

interface DrainOptions {
	/** How long to wait for open requests, counted from `startMs`. */
	readonly deadlineMs: number;
	/** When the maintenance began (default: now). */
	readonly startMs?: number;
	/** Called repeatedly during the wait. It can end the wait by throwing. */
	readonly onPoll?: () => Promise<void>;
}

/**
 * Starts or ends maintenance for containers, and returns their instances. Maintenance that an operator started is left
 * alone.
 */
export async function setMaintenance({ host }: NamedHost, containers: readonly Container[], mode: MaintenanceMode) {
	const instances = instancesOf(containers, await host.agent.instances());
	const ids = instances.map(({ id }) => id);
	if (ids.length > 0) await host.agent.setMaintenance(ids, mode);
	return instances;
}

/**
 * Takes containers out of rotation, and waits until they have no open requests, or until the deadline. Returns
 * undefined once all balancers have stopped sending new requests, and otherwise the reason why that is not certain.
 */
export async function drain(
	target: NamedHost,
	containers: readonly Container[],
	options: DrainOptions,
	context: Context,
): Promise<string | undefined> {
	const { host, onHost } = target;
	const { deadlineMs, startMs = context.clock.monotonicMs(), onPoll } = options;

	const names = listNames(containers) + onHost;
	if (containers.length === 0) return undefined;
	context.output.showWaiting(`draining ${names}`);

	for await (const waitedMs of pollTicks(context)) {
		const elapsedMs = context.clock.monotonicMs() - startMs;

		// Set the maintenance on every poll, because a container loses it when it restarts.
		const instances = await setMaintenance(target, containers, "drain");
		if (instances.length === 0) break;
		if (!instances.some(({ hasRoute }) => hasRoute)) {
			if (elapsedMs >= unroutedDrainMs) break;
			continue;
		}

		const [services, ids] = [instances.map(({ service }) => service), instances.map(({ id }) => id)];
		const view = await readBalancers(host.agent, services);
		const readings = view.isComplete ? selectReadings(view.readings, host.node, ids) : [];
		const sending = readings.find(({ InRotation }) => InRotation);

		if (view.isComplete && sending === undefined) {
			if (readings.every(({ Counts }) => Counts.Open === 0)) break;
			if (elapsedMs >= deadlineMs) {
				context.output.line(`  requests to ${names} are still open after ${formatSeconds(deadlineMs)} of draining`);
				break;
			}
		} else if (elapsedMs >= deadlineMs && waitedMs > balancerMsMax) {
			const reason = view.isComplete ? `the balancer on ${sending?.balancer} still uses it` : view.reason;
			return `cannot confirm that ${names} is drained, because ${reason}`;
		}
		await onPoll?.();
	}
	return undefined;
}

/** Turns the failure of a rollback's step into a warning, because aborting would leave the bad version in place. */
export async function warnOnFailure(step: Promise<unknown>, { output }: Context): Promise<void> {
	await step.catch((error: unknown) => {
		if (!(error instanceof DiscoError)) throw error;
		output.warn(error.message);
	});
}

/** Ends maintenance for containers, and gives the balancers time to start using them again. */
export async function returnToRotation(
	target: Target,
	containers: readonly Container[],
	context: Context,
): Promise<void> {
	const { agent, node } = target.host;
	const instances = await setMaintenance(target, containers, "off");
	const returning = instances.filter(
		({ isDraining, hasRoute, failingCheck }) => isDraining && hasRoute && !failingCheck,
	);
	if (returning.length === 0) return;

	const services = returning.map(({ service }) => service);
	const confirmation = awaitBalancers(agent, services, context, {
		change: `that it uses ${listNames(containers)} again`,
		findLagging: ({ report }) => returning.flatMap(({ id }) => findBalancersNotUsing(report, node, id)),
	});
	await warnOnFailure(confirmation, context);
}

/** Runs a container's hooks. A failing hook is only a warning, because the container has to stop or start anyway. */
export async function runHooks(
	kind: "pre_stop" | "post_start",
	{ host, service, onHost }: Target,
	container: Container,
	context: Context,
): Promise<void> {
	if (!isRunning(container)) return;

	const limitMs = Math.max(hookMsMin, service.graceMs);
	const warn = (problem: string) => context.output.warn(`${kind} of ${container.Name}${onHost} ${problem}`);

	for (const hook of service.definition[kind] ?? []) {
		try {
			const readExitCode = await host.engine.startCommand(container.Id, hook);
			for await (const elapsedMs of pollTicks(context)) {
				const code = await readExitCode();
				if (code === null && elapsedMs < limitMs) continue;
				if (code !== 0)
					warn(code === null ? `is still running after ${formatSeconds(limitMs)}` : `exited with code ${code}`);
				break;
			}
		} catch (error) {
			if (!(error instanceof DiscoError) || context.signal.aborted) throw error;
			warn(`failed: ${error.message}`);
		}
	}
}

export async function stopContainers(
	target: Target,
	containers: readonly Container[],
	context: Context,
): Promise<void> {
	if (containers.some(isRunning)) context.output.showWaiting(`stopping ${listNames(containers)}`);

	const stops = containers.map(async (container) => {
		await runHooks("pre_stop", target, container, context);
		await target.host.engine.stop(container);
	});
	await Promise.all(stops);
}

export async function removeContainers(
	target: Target,
	containers: readonly Container[],
	context: Context,
): Promise<void> {
	await stopContainers(target, containers, context);
	await Promise.all(containers.map((container) => target.host.engine.stopAndRemove(container)));
}
