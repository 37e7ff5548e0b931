import { routeProtection } from "../../../lib/routes/protection.ts";
import {
	type DefaultProtection,
	defaultProtectionDependency,
	defaultSetKey,
	type ServiceInstanceRecord,
} from "../../dependencies/index.ts";
import type { FunctionContext } from "../context.ts";

/** Fields can be missing in the data of tests. */
function protectionOf({ ServiceMeta, Tags }: Partial<ServiceInstanceRecord>) {
	return routeProtection(ServiceMeta ?? {}, Tags ?? []);
}

export function hasRoute(instance: ServiceInstanceRecord): boolean {
	return protectionOf(instance).kind !== "none";
}

/**
 * Returns whether a proxy that knows nothing of routes may serve an instance. Otherwise it calls `onRefused` with the
 * reason, unless data is still missing.
 */
export function mayServe(
	instance: ServiceInstanceRecord,
	data: FunctionContext["data"],
	onRefused: (reason: string) => void,
): boolean {
	const own = protectionOf(instance);
	if (own.kind === "none") return true;

	const remedy = "which this file cannot enforce; serve it with disco-template balancer or disco-edge";
	if (own.kind === "protected") {
		onRefused(`its route asks for protection (${own.cause}), ${remedy}`);
		return false;
	}

	const byDefault = data(defaultProtectionDependency) as DefaultProtection | undefined;
	if (byDefault === "protects") onRefused(`the default set of options protects its route, ${remedy}`);
	if (byDefault === "unknown") {
		onRefused(`the default set of options may protect its route; give the token key:read on ${defaultSetKey}`);
	}
	return byDefault === "open";
}
