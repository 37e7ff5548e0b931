import { pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { hasCompleted, listNames } from "../plan/container.ts";
import type { Rollout } from "./rollout.ts";
import type { Run } from "./run-context.ts";

/** A bad version usually fails right after the switch, so the traffic is read more often at first. */
const earlyPhase = { forMs: 3_000, pollMs: 30 };
const pollMs = 150;
const containerCheckMs = 500;

/**
 * Watches the project's routes and the new containers until each container has served for its `monitor` time. Throws
 * `BadVersion` if one of them fails. The failure of a route is attributed to the last rollout.
 */
export async function watch(rollouts: readonly Rollout[], run: Run): Promise<void> {
	const { clock, output, routes } = run;
	const lastRollout = rollouts.at(-1);
	if (lastRollout === undefined || rollouts.every(({ monitor }) => monitor.containers.length === 0)) return;

	const monitorMs = Math.max(...rollouts.map(({ target }) => target.service.monitorMs));
	const startMs = clock.monotonicMs();
	const failIfDefined = async (text: string | undefined) => {
		if (text !== undefined) await lastRollout.fail(text);
	};

	output.showWaiting(`watching ${listNames(rollouts.flatMap(({ monitor }) => monitor.containers))}`);

	let lastTrafficCheckMs = Number.NEGATIVE_INFINITY;
	let lastContainerCheckMs = Number.NEGATIVE_INFINITY;
	for await (const elapsedMs of pollTicks(run, earlyPhase.pollMs)) {
		const isTooSoonToPoll = elapsedMs > earlyPhase.forMs && elapsedMs - lastTrafficCheckMs < pollMs;
		if (isTooSoonToPoll) continue;
		lastTrafficCheckMs = elapsedMs;
		await failIfDefined(await routes.checkTraffic(run));

		// Check the containers less often than the traffic, but also as soon as the `monitor` time has passed.
		const hasJustReachedMonitorTime = elapsedMs >= monitorMs && lastContainerCheckMs < monitorMs;
		if (elapsedMs - lastContainerCheckMs < containerCheckMs && !hasJustReachedMonitorTime) continue;
		lastContainerCheckMs = elapsedMs;
		await run.checkContainers();

		// A container may restart during its first startup. The requests that failed in the meantime do not show that the
		// version is bad, so start a new count.
		if (findActiveRollouts(rollouts).some(({ monitor }) => monitor.isStarting)) await routes.startCounting(run);

		const activeRollouts = findActiveRollouts(rollouts);
		const isOver = activeRollouts.length === 0 || (activeRollouts.every(hasServedLongEnough) && elapsedMs >= monitorMs);
		// Keep watching while the traffic so far does not show whether the new version is bad.
		if (isOver && !routes.traffic?.isUndecided(monitorMs, clock.monotonicMs())) break;
	}

	await failIfDefined(routes.traffic?.conclude());
	printSummary(rollouts, clock.monotonicMs() - startMs, run);
}

/** Returns the rollouts that have a container that has not run to completion. */
function findActiveRollouts(rollouts: readonly Rollout[]): readonly Rollout[] {
	return rollouts.filter(({ monitor }) => !monitor.containers.every(hasCompleted));
}

function hasServedLongEnough({ monitor, target }: Rollout): boolean {
	// `servingMs` is undefined until all containers are serving, which must fall short even of a `monitor` time of 0.
	const servingMs = monitor.servingMs ?? -1;
	return servingMs >= target.service.monitorMs;
}

function printSummary(rollouts: readonly Rollout[], watchedMs: number, { output, routes }: Run): void {
	for (const { monitor, target } of rollouts)
		for (const { Name } of monitor.containers.filter(hasCompleted))
			output.line(`  ${Name}${target.onHost} has completed`);

	const { text = "no route, so only checks were used", warnings = [] } = routes.traffic?.describe() ?? {};

	if (findActiveRollouts(rollouts).length > 0) output.line(`  watched for ${formatSeconds(watchedMs)}: ${text}`);
	for (const warning of warnings) output.warn(warning);
}
