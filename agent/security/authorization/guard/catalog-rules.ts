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
import { filterReadable, mayReadInstance, mayReadNode, withView } from "./filter-results.ts";
import { nodeRead, nodeWrite, type Requester, serviceRead, serviceWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { cachedView, listView, type View } from "./views.ts";

/** The authorization rule for each catalog endpoint. */
export const catalogRules: FamilyRules<"catalog"> = {
	register: { authorize: (requester, registration) => requireRegistration(requester, registration) },
	deregister: {
		authorize: (requester, { node, serviceId, checkId }) => {
			// Write permission on a node allows removing anything from it.
			if (requester.may(nodeWrite, node)) return;
			if (serviceId !== undefined) requester.require(serviceWrite, requireServiceName(requester, node, serviceId));
			else if (checkId !== undefined) requireCheckRemoval(requester, node, checkId);
			else requester.require(nodeWrite, node);
		},
	},
	datacenters: { exemptBecause: "clients must be able to list the datacenters before they have a token for one" },
	nodes: {
		redact: (requester, result, { filter: expression }) =>
			filterReadable(requester, result, mayReadNode(requester), { expression, compile: requester.deps.filters.node }),
	},
	services: {
		redact: (requester, result, options) =>
			andThen(listView(result.value, requester.permissions, mayReadService(requester)), (view) =>
				withView(requester, result, view, () => hidesInstances(requester, result.value, options)),
			),
	},
	service: {
		redact: (requester, result, _name, { filter: expression }) =>
			filterReadable(requester, result, mayReadInstance(requester), {
				expression,
				compile: requester.deps.filters.catalogService,
			}),
	},
	node: {
		redact: (requester, result, _name, { filter = "" }) => {
			const { value } = result;
			if (value === undefined) return result;

			const view = cachedView<NodeWithServices>(value, requester.permissions, () => readableNode(requester, value));
			return andThen(view, (resolved) => {
				const isNodeHidden = resolved.value === hiddenNode;
				const hidesMatchingService = () => {
					if (filter === "" || isNodeHidden) return true;
					const matchesFilter = requester.deps.filters.service(filter);
					return inSlices(
						someInSteps(value.services, (each) => !requester.may(serviceRead, each.service) && matchesFilter(each)),
						nodeClock,
					);
				};

				const visible = isNodeHidden ? noNode : resolved;
				return withView<NodeWithServices | undefined>(requester, result, visible, hidesMatchingService);
			});
		},
	},
};

interface NodeWithServices {
	readonly node: NodeRecord;
	readonly services: readonly ServiceRecord[];
}

/**
 * Placeholder for a node that the requester may not read. It is used instead of undefined because `cachedView` can
 * store only objects.
 */
const hiddenNode = { services: [] } as unknown as NodeWithServices;
/** The view that is returned for a hidden node, which looks as if the node did not exist. */
const noNode = { value: undefined, isPartial: true } as const;

/** Returns the node with only the services that the requester may read, or `hiddenNode` if it may not read the node. */
function readableNode(requester: Requester, unfiltered: NodeWithServices): View<NodeWithServices> {
	if (!requester.may(nodeRead, unfiltered.node.node)) return { value: hiddenNode, isPartial: true };
	const services = unfiltered.services.filter(({ service }) => requester.may(serviceRead, service));
	if (services.length === unfiltered.services.length) return { value: unfiltered, isPartial: false };
	return { value: Object.freeze({ node: unfiltered.node, services: Object.freeze(services) }), isPartial: true };
}

function mayReadService(requester: Requester): (service: TaggedService) => boolean {
	return ([name]) => requester.may(serviceRead, name);
}

/** Returns whether a service that the requester may not read has an instance that matches the filter. */
function hidesInstances(requester: Requester, services: readonly TaggedService[], { filter = "" }: ReadOptions) {
	if (filter === "") return true;

	const matchesFilter = requester.deps.filters.listedService(filter);
	function* hiddenInstances(): Generator<InstanceRecord> {
		for (const [name] of services)
			if (!requester.may(serviceRead, name)) yield* withoutPause(requester.deps.state.serviceInstances(name)).value;
	}

	return inSlices(someInSteps(hiddenInstances(), matchesFilter), nodeClock);
}

/**
 * Checks the permissions for a registration. It checks the same ones as Consul and in the same order, so that the error
 * names the same missing permission. Agents resend their node's fields with each service, so `node:write` is required
 * only if the node is new or those fields change.
 */
function requireRegistration(requester: Requester, registration: Registration): void {
	const { node, service, checks } = registration;
	if (service !== undefined) requester.require(serviceWrite, service.service);

	const existing = requester.deps.state.catalogRecords.node(node);
	if (existing === undefined || changesNode(registration, existing)) requester.require(nodeWrite, node);

	if (service !== undefined) {
		// Reusing the ID of an existing service overwrites that service, so its name needs write permission too.
		const replaced = findAffectedService(requester, node, service.id);
		// Consul's error does not say which permission is missing here.
		if (replaced !== undefined && !requester.may(serviceWrite, replaced)) {
			throw new DiscoError("PERMISSION_DENIED", "Permission denied");
		}
	}

	for (const check of checks) {
		requireCheck(requester, node, check, service?.id);
		requireReplacedCheck(requester, node, check);
	}
}

/**
 * Requires write permission for the node or service that a check belongs to. The caller has already checked the
 * permission for `registeredServiceId`, the service that is registered in the same request.
 */
function requireCheck(
	requester: Requester,
	node: string,
	{ serviceId, checkId }: CheckContent,
	registeredServiceId?: string,
): void {
	if (serviceId === "") requester.require(nodeWrite, node);
	else if (serviceId !== registeredServiceId) {
		const service = findServiceName(requester, node, serviceId);
		if (service === undefined) throw unknownIdError(`service ID '${serviceId}' for check ID '${checkId}'`);
		requester.require(serviceWrite, service);
	}
}

/**
 * Requires write permission for the node, or for the service whose check has this ID, because writing the ID takes the
 * check away from its owner. The caller checks the permission for the new owner.
 */
export function requireReplacedCheck(
	requester: Requester,
	node: string,
	{ checkId, serviceId }: Pick<CheckContent, "checkId" | "serviceId">,
): void {
	const existing = requester.deps.state.catalogRecords.check(node, checkId);
	if (existing === undefined || existing.serviceId === serviceId || requester.may(nodeWrite, node)) return;
	requireCheckOwner(requester, node, existing);
}

function changesNode(registration: Registration, existing: NodeRecord): boolean {
	if (registration.skipNodeUpdate) return false;
	const { id, address, datacenter, taggedAddresses, meta } = registration;
	return (
		id !== existing.id ||
		address !== existing.address ||
		datacenter !== existing.datacenter ||
		!sameContent(taggedAddresses ?? {}, existing.taggedAddresses ?? {}) ||
		!sameContent(meta ?? {}, existing.meta ?? {})
	);
}

function requireCheckRemoval(requester: Requester, node: string, checkId: string): void {
	const check = requester.deps.state.nodeChecks(node).value.find((each) => each.checkId === checkId);
	if (check === undefined) throw unknownIdError(`check ID '${checkId}'`);
	requireCheckOwner(requester, node, check);
}

function requireCheckOwner(requester: Requester, node: string, { serviceId, serviceName }: CheckContent): void {
	if (serviceId === "") requester.require(nodeWrite, node);
	else requester.require(serviceWrite, serviceName);
}

function requireServiceName(requester: Requester, node: string, serviceId: string): string {
	const service = findServiceName(requester, node, serviceId);
	if (service === undefined) throw unknownIdError(`service ID '${serviceId}'`);
	return service;
}

/** Returns the name of the service that a write to this ID would change. The catalog ignores the case of IDs. */
export function findAffectedService(requester: Requester, node: string, serviceId: string): string | undefined {
	return requester.deps.state.catalogRecords.service(node, serviceId)?.service;
}

/** Returns the name of the service with exactly this ID, for calls that fail if there is no such service. */
export function findServiceName(requester: Requester, node: string, serviceId: string): string | undefined {
	const service = requester.deps.state.catalogRecords.service(node, serviceId);
	// The catalog matches IDs case-insensitively, but Consul's permission checks do not.
	return service?.id === serviceId ? service.service : undefined;
}

/**
 * Returns the error for a service or check ID that does not exist. As in Consul, this is not reported as a missing
 * permission.
 */
function unknownIdError(what: string): DiscoError {
	return new DiscoError("CATALOG_ID_UNKNOWN", `Unknown ${what}`);
}
