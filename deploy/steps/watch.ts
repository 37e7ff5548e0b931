import { pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { hasCompleted, listNames } from "../plan/container.ts";
import type { Rollout } from "./rollout.ts";
import type { Run } from "./run-context.ts";

/** The traffic is read often, because every request to a bad version fails until the rollback. */
const pollMs = 50;
const containerCheckMs = 500;

/** Starts counting the visitors' requests on the hosts of these rollouts. Other hosts may still run the old version. */
export function startCounting(rollouts: readonly Rollout[], run: Run): Promise<void> {
	return run.routes.startCounting([...new Set(rollouts.map(({ target }) => target.host))], run);
}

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

	let lastContainerCheckMs = Number.NEGATIVE_INFINITY;
	for await (const elapsedMs of pollTicks(run, pollMs)) {
		await failIfDefined(await routes.checkTraffic(run));

		if (elapsedMs - lastContainerCheckMs < containerCheckMs) continue;
		lastContainerCheckMs = elapsedMs;
		await run.checkContainers();

		// A container may restart during its first startup. The requests that failed in the meantime do not show that the
		// version is bad, so start a new count.
		if (findActiveRollouts(rollouts).some(({ monitor }) => monitor.isStarting)) await startCounting(rollouts, run);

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

/** Prints what was observed. Without a route, that is only the state of the containers. */
function printSummary(rollouts: readonly Rollout[], watchedMs: number, { output, routes }: Run): void {
	const time = formatSeconds(watchedMs);
	const getsRequests = ({ target }: Rollout) => target.hasRoute || target.dependents.length > 0;
	const traffic = findActiveRollouts(rollouts).some(getsRequests) ? routes.traffic?.describe() : undefined;

	for (const { monitor, target } of rollouts) {
		for (const container of monitor.containers) {
			const name = container.Name + target.onHost;
			if (hasCompleted(container)) output.line(`  ${name} has completed`);
			else if (!target.hasRoute || traffic === undefined)
				output.line(`  ${name} is still running after ${time} (update_config.monitor)`);
		}
	}

	if (traffic !== undefined) output.line(`  watched for ${time}: ${traffic}`);
	if (routes.traffic?.hasMoreFailures)
		output.warn("more requests have failed than before, but too few to blame the new version");
}
