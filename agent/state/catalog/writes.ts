import { DiscoError } from "../../../lib/errors.ts";
import { foldCase } from "../byte-order.ts";
import { sameContent } from "../freeze.ts";
import type {
	CheckContent,
	Deregistration,
	NodeRecord,
	Registration,
	ServiceContent,
	ServiceRecord,
} from "../records.ts";
import type { CatalogTables } from "./tables.ts";

/** The check that shows whether gossip considers a node's agent alive. */
const aliveCheckId = "serfHealth";

/** The fields that are ignored when services are compared, because only the stored record has them. */
const ignoredInService: ReadonlySet<string> = new Set(["node", "createIndex", "modifyIndex"]);
/**
 * The fields that are ignored when checks are compared. `ensureCheck` compares the service's name and tags separately.
 * The fields that define how a check runs are ignored because Consul does not store an update that changes only them.
 */
const ignoredInCheck: ReadonlySet<string> = new Set([
	...ignoredInService,
	...["serviceName", "serviceTags", "type", "interval", "timeout", "exposedPort"],
]);

/**
 * Writes a node, a service and checks atomically: either everything is written, or an error is thrown and nothing
 * changes. Content that is already stored does not advance any index.
 *
 * A registration with a known node ID and a new name renames that node, which keeps its services and checks. Fails with
 * `NODE_NAME_TAKEN` if another live node has the name, or with `SERVICE_UNKNOWN` if a check refers to a service that
 * the node does not have.
 */
export function register(tables: CatalogTables, index: number, registration: Registration): void {
	const byName = tables.node(registration.node);
	const byId = tables.nodeById(registration.id);
	const nodeToRename = byId !== undefined && foldCase(byId.node) !== foldCase(registration.node) ? byId : undefined;
	const isRenaming = nodeToRename !== undefined;
	assertNameFree(tables, registration, byName, isRenaming);
	assertServicesKnown(tables, registration, nodeToRename);

	if (nodeToRename !== undefined) renameNode(tables, index, nodeToRename, registration);
	else if (byName === undefined || !registration.skipNodeUpdate) ensureNode(tables, index, byName, registration);

	const node = tables.node(registration.node)?.node ?? registration.node;
	if (registration.service !== undefined) ensureService(tables, index, node, registration.service);
	for (const check of registration.checks) ensureCheck(tables, index, node, check);
}

/**
 * Removes a node with its services and checks, a service with its checks, or a single check. Succeeds even if the
 * target does not exist.
 */
export function deregister(tables: CatalogTables, index: number, { node, serviceId, checkId }: Deregistration): void {
	if (serviceId !== undefined) removeService(tables, index, node, serviceId);
	else if (checkId !== undefined) {
		const check = tables.check(node, checkId);
		if (check !== undefined) tables.removeCheck(index, check);
	} else removeNode(tables, index, node);
}

/**
 * Fails if another live agent has the node's name. A node whose `serfHealth` check is critical or missing loses its
 * name to the new node.
 */
function assertNameFree(
	tables: CatalogTables,
	{ id, node }: Registration,
	holder: NodeRecord | undefined,
	isRenaming: boolean,
): void {
	if (id === "" || holder === undefined) return;
	const isSameNode = foldCase(holder.id) === foldCase(id);
	// A node that was registered without an ID may be given one later.
	const isGainingId = holder.id === "" && !isRenaming;
	if (isSameNode || isGainingId) return;

	const aliveCheck = tables.check(holder.node, aliveCheckId);
	if (aliveCheck === undefined || aliveCheck.status === "critical") return;

	throw new DiscoError(
		"NODE_NAME_TAKEN",
		`node name ${holder.node} is already used by the live node with ID ${JSON.stringify(holder.id)}; give node ${id} a name other than ${node}`,
	);
}

/** Fails if a check refers to a service that is neither part of the registration nor already on the node. */
function assertServicesKnown(
	tables: CatalogTables,
	registration: Registration,
	nodeToRename: NodeRecord | undefined,
): void {
	// Unlike elsewhere, the service ID is case-sensitive here, as it is in Consul.
	const hasService = (node: string, id: string) => tables.service(node, id)?.id === id;
	for (const { serviceId, checkId } of registration.checks) {
		if (serviceId === "" || serviceId === registration.service?.id || hasService(registration.node, serviceId))
			continue;
		if (nodeToRename !== undefined && hasService(nodeToRename.node, serviceId)) continue;
		throw new DiscoError("SERVICE_UNKNOWN", `Unknown service ID '${serviceId}' for check ID '${checkId}'`);
	}
}

function ensureNode(
	tables: CatalogTables,
	index: number,
	existing: NodeRecord | undefined,
	registration: Registration,
): void {
	const buildRecord = nodeRecordBuilder(registration, existing?.node ?? registration.node, existing);
	if (existing !== undefined && sameContent(buildRecord(existing.modifyIndex), existing)) return;
	tables.putNode(index, buildRecord(index));
}

/**
 * Returns a function that builds the node's record for a log index. `node` is the stored name, which a registration
 * with different capitalization does not change.
 */
function nodeRecordBuilder(
	{ id, address, datacenter, taggedAddresses, meta, locality }: Registration,
	node: string,
	existing: NodeRecord | undefined,
): (index: number) => NodeRecord {
	return (index) => ({
		id,
		node,
		address,
		datacenter,
		taggedAddresses,
		meta,
		...(locality === undefined ? {} : { locality }),
		createIndex: existing?.createIndex ?? index,
		modifyIndex: index,
	});
}

function renameNode(tables: CatalogTables, index: number, previous: NodeRecord, registration: Registration): void {
	const node = tables.node(registration.node)?.node ?? registration.node;

	// Add the new records first, so that no service is temporarily left without an instance.
	tables.putNode(index, nodeRecordBuilder(registration, node, previous)(index));
	for (const service of tables.servicesOfNode(previous.node))
		putService(tables, index, { ...service, node, modifyIndex: index });
	for (const check of tables.checksOfNode(previous.node))
		tables.putCheck(index, { ...check, node, modifyIndex: index });
	removeNode(tables, index, previous.node);
}

/** Writes a service on an existing node. Does nothing if the same content is already stored. */
export function ensureService(tables: CatalogTables, index: number, node: string, content: ServiceContent): void {
	const existing = tables.service(node, content.id);
	if (existing?.node === node && sameContent(content, existing, ignoredInService)) return;
	const recordFields = { node, createIndex: existing?.createIndex ?? index, modifyIndex: index };
	putService(tables, index, Object.assign({}, content, recordFields));
}

/**
 * Writes a service. If this changes the service name of an existing instance, its checks are updated to the new name.
 */
function putService(tables: CatalogTables, index: number, record: ServiceRecord): void {
	const existing = tables.service(record.node, record.id);
	tables.putService(index, record);

	if (existing === undefined || existing.service === record.service) return;
	const serviceFields = { serviceId: record.id, serviceName: record.service, serviceTags: record.tags };
	for (const check of tables.checksOfInstance(record.node, record.id))
		tables.putCheck(index, { ...check, ...serviceFields, modifyIndex: index });
}

/**
 * Writes a check. Its node must exist, and so must its service if it refers to one. The service's current name and tags
 * are copied into the check.
 */
export function ensureCheck(tables: CatalogTables, index: number, node: string, content: CheckContent): void {
	const service = content.serviceId === "" ? undefined : tables.service(node, content.serviceId);
	const existing = tables.check(node, content.checkId);
	const serviceName = service?.service ?? content.serviceName;
	const serviceTags = service === undefined ? content.serviceTags : service.tags;

	const isUnchanged =
		existing?.node === node &&
		existing.serviceName === serviceName &&
		sameContent(serviceTags, existing.serviceTags) &&
		sameContent(content, existing, ignoredInCheck);
	if (isUnchanged) return;

	const recordFields = {
		node,
		serviceName,
		serviceTags,
		createIndex: existing?.createIndex ?? index,
		modifyIndex: index,
	};
	tables.putCheck(index, Object.assign({}, content, recordFields));
}

function removeNode(tables: CatalogTables, index: number, name: string): void {
	const node = tables.node(name);
	if (node === undefined) return;

	const nodeChecks = tables.checksOfInstance(name, "");
	const services = tables.servicesOfNode(name).map((each) => [each, tables.checksOfInstance(name, each.id)] as const);

	for (const check of tables.checksOfNode(name)) tables.removeCheck(index, check);
	for (const [service, checks] of services) tables.removeService(index, service, [...nodeChecks, ...checks]);
	tables.removeNode(index, node, nodeChecks);
}

function removeService(tables: CatalogTables, index: number, node: string, id: string): void {
	const service = tables.service(node, id);
	if (service === undefined) return;

	const checks = tables.checksOfInstance(node, id);
	for (const check of checks) tables.removeCheck(index, check);
	tables.removeService(index, service, [...tables.checksOfInstance(node, ""), ...checks]);
}
