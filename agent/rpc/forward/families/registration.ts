import type { Infer } from "../../../../lib/msgpack/index.ts";
import { completeDeregistration, completeRegistration } from "../../../registration/index.ts";
import type { Deregistration, Registration } from "../../../state/index.ts";
import { newRecord, recordContent } from "../../../structs/index.ts";
import type { deregisterRequest, registerRequest } from "../../wire/catalog-structs.ts";

type RegisterRequest = Infer<typeof registerRequest>;
type DeregisterRequest = Infer<typeof deregisterRequest>;

/** Converts a catalog registration to the fields of a `Catalog.Register` request. */
export function registrationToWire(registration: Registration): Partial<RegisterRequest> {
	const { node, service, checks } = registration;
	return {
		ID: registration.id,
		Node: node,
		Address: registration.address,
		TaggedAddresses: registration.taggedAddresses,
		NodeMeta: registration.meta,
		Locality: registration.locality,
		SkipNodeUpdate: registration.skipNodeUpdate,
		Service: service === undefined ? null : newRecord(service),
		Checks: checks.length === 0 ? null : checks.map((check) => newRecord({ ...check, node })),
	};
}

/**
 * Extracts the registration from a request. `datacenter` is this server's datacenter. Fails with the errors of
 * `completeRegistration`.
 */
export function registrationFromWire(request: RegisterRequest, datacenter: string): Registration {
	const { Service: service, Locality: locality, Checks: checkList, Check: singleCheck } = request;
	return completeRegistration({
		node: request.Node,
		id: request.ID,
		address: request.Address,
		datacenter,
		taggedAddresses: request.TaggedAddresses,
		meta: request.NodeMeta,
		...(locality === undefined ? {} : { locality }),
		skipNodeUpdate: request.SkipNodeUpdate,
		...(service === null ? {} : { service: recordContent(service) }),
		checks: [...(checkList ?? []), ...(singleCheck === null ? [] : [singleCheck])].map(recordContent),
	});
}

export function deregistrationToWire({ node, serviceId, checkId }: Deregistration): Partial<DeregisterRequest> {
	return { Node: node, ServiceID: serviceId ?? "", CheckID: checkId ?? "" };
}

export function deregistrationFromWire({ Node, ServiceID, CheckID }: DeregisterRequest): Deregistration {
	return completeDeregistration({ node: Node, serviceId: ServiceID, checkId: CheckID });
}
