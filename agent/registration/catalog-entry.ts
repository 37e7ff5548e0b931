import { DiscoError } from "../../lib/errors.ts";
import type { CheckContent, Deregistration, Registration, ServiceContent } from "../state/index.ts";
import { inferCheckType } from "./check-kinds.ts";
import { isWildcardAddress } from "./service-registration.ts";

/** A catalog registration before validation. Strings that are missing from the request are empty. */
export interface ReceivedRegistration extends Omit<Registration, "checks"> {
	/** The checks, each with the node that it refers to. */
	readonly checks: readonly (CheckContent & { readonly node: string })[];
}

/**
 * Validates a catalog registration and fills in the fields that can be derived from others. Used for both HTTP requests
 * and requests from other agents. Fails with `CATALOG_INVALID` and Consul's messages.
 */
export function completeRegistration(received: ReceivedRegistration): Registration {
	const { node, id, address, datacenter, taggedAddresses, meta, locality, skipNodeUpdate, service, checks } = received;
	if (node === "") throw invalid("Must provide node");
	if (address === "" && !skipNodeUpdate) throw invalid("Must provide address if SkipNodeUpdate is not set");
	if (id !== "" && !/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(id)) {
		throw invalid(`Bad node ID: ${JSON.stringify(id)} is not a UUID`);
	}

	return {
		node,
		id,
		address,
		datacenter,
		taggedAddresses,
		meta,
		...(locality === undefined ? {} : { locality }),
		skipNodeUpdate,
		...(service === undefined ? {} : { service: validateService(service) }),
		checks: checks.map((check) => validateCheck(check, node)),
	};
}

function validateService(service: ServiceContent): ServiceContent {
	if (service.service === "") throw invalid("Must provide service name (Service.Service) when service ID is provided");
	if (isWildcardAddress(service.address)) throw invalid("Invalid service address");
	return completeService(service);
}

function validateCheck(
	{ node: checkNode, ...received }: ReceivedRegistration["checks"][number],
	node: string,
): CheckContent {
	const check = completeCheck(received);
	if (checkNode !== "" && checkNode !== node) {
		throw invalid(`Node '${checkNode}' for check '${check.checkId}' doesn't match register request node '${node}'`);
	}
	if (check.checkId === "") throw invalid("Must provide check ID or name");
	return check;
}

/** Defaults a catalog service's ID to its name. */
export function completeService(service: ServiceContent): ServiceContent {
	return { ...service, id: service.id || service.service };
}

/** Fills in a catalog check's ID, type and status. The status defaults to critical, as in Consul. */
export function completeCheck(check: CheckContent): CheckContent {
	return {
		...check,
		checkId: check.checkId || check.name,
		status: check.status || "critical",
		type: check.type || inferCheckType(check.definition),
	};
}

/** Validates a deregistration, and omits empty IDs. Fails with `CATALOG_INVALID`. */
export function completeDeregistration({ node, serviceId, checkId }: Deregistration): Deregistration {
	if (node === "") throw invalid("Must provide node");
	return { node, ...(serviceId ? { serviceId } : {}), ...(checkId ? { checkId } : {}) };
}

function invalid(message: string): DiscoError {
	return new DiscoError("CATALOG_INVALID", message);
}
