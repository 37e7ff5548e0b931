import {
	containerKey,
	isOwnedContainer,
	unconfirmedCheck,
	unconfirmedPrefix,
} from "../../protocol/catalog/container-instances.ts";
import type { ServiceContent } from "../endpoints/index.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";
import { createMaintenancePlan } from "./maintenance.ts";

/**
 * After a restart, a container's stored address may be outdated. Its service is therefore "unconfirmed", and has a
 * critical check, until the registrator registers it again. These settings decide which restored services are treated
 * this way.
 */
export interface ContainerRule {
	/** Trusts all restored services, like Consul (`-compat`). */
	readonly trustsContainers?: boolean;
	/**
	 * The owner name of a registrator that is known to register its services again (`DISCO_CONTAINER_OWNER`). It
	 * identifies containers that lack the container metadata, such as those registered by version 0.3.0: their IDs start
	 * with `OWNER:`.
	 */
	readonly containerOwner?: string | undefined;
}

/**
 * Returns whether a restored service belongs to a container, and so must be registered again before it counts as
 * healthy.
 */
export function needsConfirmation({ id, meta }: ServiceContent, rule: ContainerRule): boolean {
	if (rule.trustsContainers === true) return false;

	const { containerOwner: owner } = rule;
	return meta?.[containerKey] !== undefined || (owner !== undefined && isOwnedContainer(owner, id, meta));
}

export function unconfirmedCheckId(serviceId: string): string {
	return `${unconfirmedPrefix}${serviceId}`;
}

/**
 * Returns the critical check that keeps clients away from a restored service until it is registered again. It has no
 * probe.
 */
export function createUnconfirmedCheck({ content: service, token }: LocalService): LocalCheck {
	const plan = createMaintenancePlan(service, unconfirmedCheck.notes);
	const content = { ...plan.content, checkId: unconfirmedCheckId(service.id), name: unconfirmedCheck.name, type: "" };
	return { registered: { ...plan, content }, current: Object.freeze(content), token, source: "api" };
}

/**
 * Returns whether a check is stored on disk, which applies to checks that were registered through the API. The checks
 * that mark services as unconfirmed are not stored, because after a downgrade, an older version would load them and
 * never remove them.
 */
export function isStoredOnDisk({ source, current }: LocalCheck): boolean {
	return source === "api" && current.checkId !== unconfirmedCheckId(current.serviceId);
}
