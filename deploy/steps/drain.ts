import { pause } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { MaintenanceMode } from "../adapters/maintenance.ts";
import { type Context, pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, instancesOf, isRunning, listNames, stopGraceMs } from "../plan/container.ts";
import { findBalancersNotUsing, selectReadings } from "../plan/readings.ts";
import { awaitBalancers } from "./balancers.ts";
import type { NamedHost, Target } from "./target.ts";

/**
 * How long to drain an instance without a route or a file. Its users, such as DNS clients, cannot confirm that they
 * have dropped it.
 */
const unroutedDrainMs = 2_000;
/** A hook may run for this long, or for the service's `stop_grace_period` if that is longer. */
const hookMsMin = 60_000;
/** How long a hold waits for earlier requests. It is short, because every new request waits in the meantime. */
const holdDrainMs = 5_000;
const killSignal = 9;

export interface DrainOptions {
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
 * Takes containers out of rotation, and waits until they have no open requests, or until the deadline. Throws `Halt` if
 * a balancer may still be using them.
 */
export async function drain(
	target: NamedHost,
	containers: readonly Container[],
	options: DrainOptions,
	context: Context,
): Promise<void> {
	if (containers.length === 0) return;
	context.output.showWaiting(`draining ${listNames(containers)}`);

	const instances = await setMaintenance(target, containers, "drain");
	if (instances.some(({ hasRoute }) => hasRoute)) await awaitRequests("drain", target, containers, options, context);
	else if (instances.length > 0) await pause(unroutedDrainMs, context.clock, context.signal);
}

/**
 * Waits until the balancers hold all new requests to these containers, and the earlier ones have their response
 * headers. Does not wait for WebSockets and event streams, which would never end.
 */
export function awaitHold(target: NamedHost, containers: readonly Container[], context: Context): Promise<void> {
	return awaitRequests("hold", target, containers, { deadlineMs: holdDrainMs }, context);
}

async function awaitRequests(
	step: "drain" | "hold",
	{ host, onHost }: NamedHost,
	containers: readonly Container[],
	{ deadlineMs, startMs, onPoll }: DrainOptions,
	context: Context,
): Promise<void> {
	const instances = instancesOf(containers, await host.agent.instances()).filter(({ hasRoute }) => hasRoute);
	const [services, ids] = [instances.map(({ service }) => service), instances.map(({ id }) => id)];
	const names = listNames(containers) + onHost;
	const sinceMs = startMs ?? context.clock.monotonicMs();

	for await (const _ of pollTicks(context)) {
		const view = await awaitBalancers(host.agent, services, context, {
			change: `the ${step} of ${names}`,
			findLagging: ({ readings }) =>
				selectReadings(readings, host.node, ids).flatMap(({ Role, InRotation, balancer }) =>
					InRotation || (step === "hold" && Role !== "held") ? balancer : [],
				),
			halts: step === "drain",
		});

		const readings = selectReadings(view.readings, host.node, ids);
		const counted = step === "drain" ? "Open" : "Waiting";
		if (readings.every(({ Counts }) => Counts[counted] === 0)) return;

		if (context.clock.monotonicMs() >= sinceMs + deadlineMs)
			return context.output.line(`  requests to ${names} are still open after ${formatSeconds(deadlineMs)}`);
		await onPoll?.();
	}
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

		const startMs = context.clock.monotonicMs();
		await target.host.engine.stop(container);
		await warnIfKilled(target, container, startMs, context);
	});
	await Promise.all(stops);
}

/** Warns if a stop that began at `startMs` has used up the container's grace period. */
export async function warnIfKilled(
	{ host, onHost }: NamedHost,
	container: Container,
	startMs: number,
	{ clock, output }: Context,
): Promise<void> {
	const graceMs = stopGraceMs(container);
	if (!isRunning(container) || graceMs <= 0 || clock.monotonicMs() - startMs < graceMs) return;

	// If SIGKILL is the only signal, it is the container's own stop signal.
	const signals = (await host.engine.exitEvents(container.Id)).filter(({ action }) => action === "kill");
	if (signals.length < 2 || signals.at(-1)?.code !== killSignal) return;

	output.warn(
		`${container.Name}${onHost} was still running ${formatSeconds(graceMs)} after its stop signal, so Docker killed it. If it ignores the signal, set init: true or stop_signal. If it needs more time, raise stop_grace_period`,
	);
}

export async function removeContainers(
	target: Target,
	containers: readonly Container[],
	context: Context,
): Promise<void> {
	await stopContainers(target, containers, context);
	await Promise.all(containers.map((container) => target.host.engine.stopAndRemove(container)));
}
