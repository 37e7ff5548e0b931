import { andThen, inSlices } from "../../../../lib/async/in-slices.ts";
import { someInSteps, withoutPause } from "../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { ReadOptions } from "../../../endpoints/index.ts";
import type {
	CheckContent,
	InstanceRecord,
	NodeRecord,
	Registration,
	ServiceRecord,
	TaggedService,
} from "../../../state/index.ts";
import { sameContent } from "../../../state/index.ts";
import { nodeRead, nodeWrite, type Requester, serviceRead, serviceWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { mayReadInstance, mayReadNode, shownList, withView } from "./shown.ts";
import { listView, type View, viewOf } from "./views.ts";

export const catalogRules: FamilyRules<"catalog"> = {
	register: { needs: (by, registration) => requireRegistration(by, registration) },
	deregister: {
		needs: (by, { node, serviceId, checkId }) => {
			if (by.may(nodeWrite, node)) return;
			if (serviceId !== undefined) by.require(serviceWrite, presentService(by, node, serviceId));
			else if (checkId !== undefined) requireCheckRemoval(by, node, checkId);
			else by.require(nodeWrite, node);
		},
	},
	datacenters: { open: "clients must be able to list the datacenters before they have a token for one" },
	nodes: {
		shows: (by, result, { filter: expression }) =>
			shownList(by, result, mayReadNode(by), { expression, compile: by.deps.filters.node }),
	},
	services: {
		shows: (by, result, options) =>
			andThen(listView(result.value, by.permissions, mayReadService(by)), (view) =>
				withView(by, result, view, () => hidesInstances(by, result.value, options)),
			),
	},
	service: {
		shows: (by, result, _name, { filter: expression }) =>
			shownList(by, result, mayReadInstance(by), { expression, compile: by.deps.filters.catalogService }),
	},
	node: {
		shows: (by, result, _name, { filter = "" }) => {
			const { value } = result;
			if (value === undefined) return result;

			const view = viewOf<NodeWithServices>(value, by.permissions, () => readableNode(by, value));
			return andThen(view, (shown) =>
				withView<NodeWithServices | undefined>(by, result, shown.value === hiddenNode ? noNode : shown, () => {
					if (filter === "" || shown.value === hiddenNode) return true;
					const passes = by.deps.filters.service(filter);
					return inSlices(
						someInSteps(value.services, (each) => !by.may(serviceRead, each.service) && passes(each)),
						nodeClock,
					);
				}),
			);
		},
	},
};

interface NodeWithServices {
	readonly node: NodeRecord;
	readonly services: readonly ServiceRecord[];
}

/** Placeholder for a node that the requester may not read. It is an object because only objects can be cached. */
const hiddenNode = { services: [] } as unknown as NodeWithServices;
const noNode = { value: undefined, isPartial: true } as const;

function readableNode(by: Requester, whole: NodeWithServices): View<NodeWithServices> {
	if (!by.may(nodeRead, whole.node.node)) return { value: hiddenNode, isPartial: true };
	const services = whole.services.filter(({ service }) => by.may(serviceRead, service));
	if (services.length === whole.services.length) return { value: whole, isPartial: false };
	return { value: Object.freeze({ node: whole.node, services: Object.freeze(services) }), isPartial: true };
}

function mayReadService(by: Requester): (service: TaggedService) => boolean {
	return ([name]) => by.may(serviceRead, name);
}

/** Returns whether a service that the requester may not read has an instance that matches the filter. */
function hidesInstances(by: Requester, services: readonly TaggedService[], { filter = "" }: ReadOptions) {
	if (filter === "") return true;

	const passes = by.deps.filters.listedService(filter);
	function* hiddenInstances(): Generator<InstanceRecord> {
		for (const [name] of services)
			if (!by.may(serviceRead, name)) yield* withoutPause(by.deps.state.serviceInstances(name)).value;
	}

	return inSlices(someInSteps(hiddenInstances(), passes), nodeClock);
}

/**
 * Requires the same permissions as Consul and in the same order, because the first missing one is reported. Agents
 * resend their node's fields with each service, so those fields need a permission only if they change something.
 */
function requireRegistration(by: Requester, registration: Registration): void {
	const { node, service, checks } = registration;
	if (service !== undefined) by.require(serviceWrite, service.service);

	const present = by.deps.state.catalogRecords.node(node);
	if (present === undefined || changesNode(registration, present)) by.require(nodeWrite, node);

	if (service !== undefined) {
		const replaced = serviceNamed(by, node, service.id);
		// Consul's error does not say which permission is missing here.
		if (replaced !== undefined && !by.may(serviceWrite, replaced)) {
			throw new DiscoError("PERMISSION_DENIED", "Permission denied");
		}
	}

	for (const check of checks) requireCheck(by, node, check, service?.id);
}

function requireCheck(by: Requester, node: string, { serviceId, checkId }: CheckContent, ownService?: string): void {
	if (serviceId === "") by.require(nodeWrite, node);
	else if (serviceId !== ownService) {
		const service = serviceNamed(by, node, serviceId);
		if (service === undefined) throw unknown(`service ID '${serviceId}' for check ID '${checkId}'`);
		by.require(serviceWrite, service);
	}
}

function changesNode(registration: Registration, present: NodeRecord): boolean {
	if (registration.skipNodeUpdate) return false;
	const { id, address, datacenter, taggedAddresses, meta } = registration;
	return (
		id !== present.id ||
		address !== present.address ||
		datacenter !== present.datacenter ||
		!sameContent(taggedAddresses ?? {}, present.taggedAddresses ?? {}) ||
		!sameContent(meta ?? {}, present.meta ?? {})
	);
}

function requireCheckRemoval(by: Requester, node: string, checkId: string): void {
	const check = by.deps.state.nodeChecks(node).value.find((each) => each.checkId === checkId);
	if (check === undefined) throw unknown(`check ID '${checkId}'`);
	if (check.serviceId === "") by.require(nodeWrite, node);
	else by.require(serviceWrite, check.serviceName);
}

function presentService(by: Requester, node: string, serviceId: string): string {
	const service = serviceNamed(by, node, serviceId);
	if (service === undefined) throw unknown(`service ID '${serviceId}'`);
	return service;
}

/** Returns the name of the service with this ID. */
export function serviceNamed(by: Requester, node: string, serviceId: string): string | undefined {
	const service = by.deps.state.catalogRecords.service(node, serviceId);
	// The catalog matches IDs case-insensitively, but Consul's permission checks do not.
	return service?.id === serviceId ? service.service : undefined;
}

/** Consul reports an unknown ID instead of a missing permission. */
function unknown(what: string): DiscoError {
	return new DiscoError("CATALOG_ID_UNKNOWN", `Unknown ${what}`);
}
