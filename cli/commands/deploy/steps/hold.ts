/** Makes the balancers hold the requests to containers that are about to stop. */
import { pollTicks } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, instancesOf, listNames } from "../plan/container.ts";
import { selectReadings } from "../plan/readings.ts";
import { awaitBalancers } from "./balancers.ts";
import type { Run } from "./run-context.ts";
import type { NamedHost } from "./target.ts";

/** How long to wait for responses. It is short, because every new request waits in the meantime. */
const responsesMsMax = 5_000;

/**
 * Waits until no balancer sends new requests to these containers, and the earlier ones have their response headers.
 * Does not wait for WebSockets and event streams, which would never end. Throws if a balancer does not confirm.
 */
export async function awaitHold(
	{ host, onHost }: NamedHost,
	containers: readonly Container[],
	run: Run,
): Promise<void> {
	const instances = instancesOf(containers, await host.agent.instances()).filter(({ hasRoute }) => hasRoute);
	const [services, ids] = [instances.map(({ service }) => service), instances.map(({ id }) => id)];
	const names = listNames(containers) + onHost;

	for await (const elapsedMs of pollTicks(run)) {
		const view = await awaitBalancers(host.agent, services, run, {
			change: `that it holds the requests to ${names}`,
			findLagging: ({ readings }) =>
				selectReadings(readings, host.node, ids).flatMap(({ Role, InRotation, balancer }) =>
					Role === "held" && !InRotation ? [] : balancer,
				),
		});

		if (selectReadings(view.readings, host.node, ids).every(({ Counts }) => Counts.Waiting === 0)) return;
		if (elapsedMs < responsesMsMax) continue;
		return run.output.line(`  requests to ${names} are still open after ${formatSeconds(responsesMsMax)}`);
	}
}
