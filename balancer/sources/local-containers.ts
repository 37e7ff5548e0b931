import type { ContainerService, LocalContainers } from "../../protocol/catalog/container-instances.ts";
import { sendToParent, waitForParentMessage } from "../../protocol/edge-start.ts";

/** The containers on this machine, by service ID. */
export interface LocalView extends Omit<LocalContainers, "services"> {
	readonly services: ReadonlyMap<string, ContainerService>;
}

/**
 * Requests this machine's containers from disco-edge's PID 1. The first call returns the current list, and later calls
 * wait for it to change. Returns undefined if the signal is aborted.
 */
export async function nextLocalView(signal: AbortSignal): Promise<LocalView | undefined> {
	sendToParent({ kind: "next-containers" });
	const message = await waitForParentMessage("containers", signal);
	if (message === undefined) return undefined;

	const { services, ...rest } = message.containers;
	return { ...rest, services: new Map(services.map((service) => [service.id, service])) };
}
