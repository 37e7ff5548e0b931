import type { Client } from "../client/index.ts";
import { isOwnedContainer, unconfirmedCheck, unconfirmedPrefix } from "../protocol/catalog/container-instances.ts";
import { handoverReason } from "./supervisor.ts";

/**
 * Returns whether a cluster's disco-edge is stopping together with Docker, which begins by closing its API. If Docker
 * still responds, only this container is stopping, and the others keep their addresses.
 */
export async function mustWithdraw(
	stop: AbortSignal,
	isSingle: boolean,
	isDockerAccepting: () => Promise<boolean>,
): Promise<boolean> {
	if (isSingle || !stop.aborted || stop.reason === handoverReason) return false;
	return !(await isDockerAccepting());
}

/**
 * Adds a critical check to each of an owner's container services, so that other machines stop routing to them until
 * they are registered again. disco-edge does this when it stops together with Docker, which could reassign the
 * published ports before the cluster notices that this agent is gone.
 */
export async function withdrawContainers(client: Client, owner: string): Promise<void> {
	const services = Object.values(await client.agent.services()).filter(({ ID, Meta }) =>
		isOwnedContainer(owner, ID, Meta),
	);

	const check = { Name: unconfirmedCheck.name, Notes: unconfirmedCheck.notes, TTL: "1h", Status: "critical" } as const;
	await Promise.all(
		services.map(({ ID }) => client.agent.registerCheck({ ...check, ID: `${unconfirmedPrefix}${ID}`, ServiceID: ID })),
	);
}
