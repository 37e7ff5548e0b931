import type { Context } from "../context.ts";
import { type Container, isRunning, listNames } from "../plan/container.ts";
import { drain, setMaintenance } from "./drain.ts";
import type { NamedHost } from "./target.ts";

const drainMs = 30_000;

/** The containers of one host whose services are no longer in the Compose file, and that no other service replaces. */
export interface Orphans extends NamedHost {
	readonly containers: readonly Container[];
}

/** Drains and stops the orphans, but keeps them for a rollback. */
export async function stopOrphans(orphans: Orphans, context: Context): Promise<void> {
	await drain(orphans, orphans.containers, { deadlineMs: drainMs }, context);
	await Promise.all(orphans.containers.map((container) => orphans.host.engine.stop(container)));
}

/** Starts the orphans that were running before the deployment, and returns them to rotation. */
export async function restartOrphans(orphans: Orphans): Promise<void> {
	for (const { Id } of orphans.containers.filter(isRunning)) await orphans.host.engine.start(Id);
	await setMaintenance(orphans, orphans.containers, "off");
}

export async function removeOrphans({ host, onHost, containers }: Orphans, { output }: Context): Promise<void> {
	for (const container of containers) await host.engine.stopAndRemove(container);
	if (containers.length > 0)
		output.line(`  removed ${listNames(containers)}${onHost}, which the Compose file no longer defines`);
}
