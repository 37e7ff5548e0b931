import { routeProtection } from "../../../protocol/routes/protection.ts";
import {
	type DefaultProtection,
	defaultProtectionDependency,
	defaultSetKey,
	type ServiceInstanceRecord,
} from "../../dependencies/index.ts";
import type { FunctionContext } from "../context.ts";

/** Returns the protection that an instance's route requires. Test fixtures may omit fields. */
function instanceProtection({ ServiceMeta, Tags }: Partial<ServiceInstanceRecord>) {
	return routeProtection(ServiceMeta ?? {}, Tags ?? []);
}

/** Returns whether the instance declares a route for disco's balancer. */
export function hasRoute(instance: ServiceInstanceRecord): boolean {
	return instanceProtection(instance).kind !== "none";
}

/**
 * Returns whether a proxy that knows nothing about disco's routes may serve an instance. It may not if the instance's
 * route is protected, because such a proxy would expose the instance without that protection.
 *
 * If the result is false, `onRejected` is called with the reason, unless the data that decides this has not arrived
 * yet.
 */
export function mayServe(
	instance: ServiceInstanceRecord,
	data: FunctionContext["data"],
	onRejected: (reason: string) => void,
): boolean {
	const protection = instanceProtection(instance);
	if (protection.kind === "none") return true;

	const remedy = "which this file cannot enforce; serve the route with disco-template balancer or disco-edge";
	if (protection.kind === "protected") {
		onRejected(`its route requires protection (${protection.cause}), ${remedy}`);
		return false;
	}

	// The route has no protection of its own, but the default option set can protect all routes.
	const defaultProtection = data(defaultProtectionDependency) as DefaultProtection | undefined;
	if (defaultProtection === "protects") onRejected(`the default option set protects its route, ${remedy}`);
	if (defaultProtection === "unknown") {
		onRejected(`the default option set may protect its route; grant the token key:read on ${defaultSetKey}`);
	}
	return defaultProtection === "open";
}
