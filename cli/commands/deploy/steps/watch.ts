import { polls } from "../context.ts";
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
	const listActive = () => rollouts.filter(({ monitor }) => !monitor.containers.every(hasCompleted));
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
	for await (const elapsedMs of polls(run, earlyPhase.pollMs)) {
		if (elapsedMs > earlyPhase.forMs && elapsedMs - lastTrafficCheckMs < pollMs) continue;
		lastTrafficCheckMs = elapsedMs;
		await failIfDefined(await routes.checkTraffic(run));

		// Check the containers less often than the traffic, but also as soon as the `monitor` time has passed.
		const hasJustReachedMonitorTime = elapsedMs >= monitorMs && lastContainerCheckMs < monitorMs;
		if (elapsedMs - lastContainerCheckMs < containerCheckMs && !hasJustReachedMonitorTime) continue;
		lastContainerCheckMs = elapsedMs;
		await run.checkContainers();

		// A container may restart during its first startup. The requests that failed in the meantime do not show that the
		// version is bad, so start a new count.
		if (listActive().some(({ monitor }) => monitor.isStarting)) await routes.startCounting(run);

		const hasServed = ({ monitor, target }: Rollout) => (monitor.servingMs ?? -1) >= target.service.monitorMs;
		const isOver = listActive().length === 0 || (listActive().every(hasServed) && elapsedMs >= monitorMs);
		if (isOver && !routes.traffic?.isUndecided(monitorMs, clock.monotonicMs())) break;
	}

	await failIfDefined(routes.traffic?.conclude());
	printSummary(rollouts, clock.monotonicMs() - startMs, run);
}

function printSummary(rollouts: readonly Rollout[], watchedMs: number, { output, routes }: Run): void {
	for (const { monitor, target } of rollouts)
		for (const { Name } of monitor.containers.filter(hasCompleted))
			output.line(`  ${Name}${target.onHost} has completed`);

	const { text = "no route, so it passed on its checks alone", warnings = [] } = routes.traffic?.describe() ?? {};
	const running = rollouts.filter(({ monitor }) => !monitor.containers.every(hasCompleted));

	if (running.length > 0) output.line(`  watched for ${formatSeconds(watchedMs)}: ${text}`);
	for (const warning of warnings) output.warn(warning);
}
