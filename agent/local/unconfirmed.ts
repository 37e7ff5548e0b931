import {
	containerKey,
	isContainerOf,
	unconfirmedCheck,
	unconfirmedPrefix,
} from "../../lib/catalog/container-instances.ts";
import type { ServiceContent } from "../endpoints/index.ts";
import type { LocalCheck, LocalService } from "./local-agent.ts";
import { maintenanceCheck } from "./maintenance.ts";

/** Decides which restored services wait for their registrator. */
export interface ContainerRule {
	/** Trusts all restored services, like Consul (`-compat`). */
	readonly trustsContainers?: boolean;
	/** The owner name of a registrator that is known to confirm its services, including those that its version 0.3.0 has registered. */
	readonly containerOwner?: string | undefined;
}

export function needsConfirmation({ id, meta }: ServiceContent, rule: ContainerRule): boolean {
	if (rule.trustsContainers === true) return false;
	const { containerOwner: owner } = rule;
	return meta?.[containerKey] !== undefined || (owner !== undefined && isContainerOf(owner, id, meta));
}

export function unconfirmedId(serviceId: string): string {
	return `${unconfirmedPrefix}${serviceId}`;
}

/** Returns the critical check that keeps clients away from a restored service until it is registered again. It has no probe. */
export function unconfirmed({ content: service, token }: LocalService): LocalCheck {
	const plan = maintenanceCheck(service, unconfirmedCheck.notes);
	const content = { ...plan.content, checkId: unconfirmedId(service.id), name: unconfirmedCheck.name, type: "" };
	return { registered: { ...plan, content }, current: Object.freeze(content), token, source: "api" };
}

/** Returns whether a check has a file. Those of unconfirmed services have none, because older versions would never remove them. */
export function isStored({ source, current }: LocalCheck): boolean {
	return source === "api" && current.checkId !== unconfirmedId(current.serviceId);
}
