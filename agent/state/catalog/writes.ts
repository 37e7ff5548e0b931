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

/** The fields that a record has in addition to its content. */
const addedToService: ReadonlySet<string> = new Set(["node", "createIndex", "modifyIndex"]);
/** Also has the fields that say how a check runs, because a change of only these is ignored, as in Consul (measured). */
const ignoredInCheck: ReadonlySet<string> = new Set([
	...addedToService,
	...["serviceName", "serviceTags", "type", "interval", "timeout", "exposedPort"],
]);

/**
 * Writes a node, a service and checks in one step: either everything is written, or an error is thrown and nothing changes. Content that
 * is already stored moves no index.
 *
 * A registration with a known node ID and a new name renames that node, which keeps its services and checks. Errors: `NODE_NAME_TAKEN` if
 * another living node has the name, `SERVICE_UNKNOWN` if a check names a service that the node does not have.
 */
export function register(tables: CatalogTables, index: number, registration: Registration): void {
	const byName = tables.node(registration.node);
	const byId = tables.nodeById(registration.id);
	const renamed = byId !== undefined && foldCase(byId.node) !== foldCase(registration.node) ? byId : undefined;
	assertNameFree(tables, registration, byName, renamed !== undefined);
	assertServicesKnown(tables, registration, renamed);

	if (renamed !== undefined) renameNode(tables, index, renamed, registration);
	else if (byName === undefined || !registration.skipNodeUpdate) ensureNode(tables, index, byName, registration);
	const node = tables.node(registration.node)?.node ?? registration.node;
	if (registration.service !== undefined) ensureService(tables, index, node, registration.service);
	for (const check of registration.checks) ensureCheck(tables, index, node, check);
}

/** Removes a node with its services and checks, a service with its checks, or a single check. Succeeds if it does not exist. */
export function deregister(tables: CatalogTables, index: number, { node, serviceId, checkId }: Deregistration): void {
	if (serviceId !== undefined) removeService(tables, index, node, serviceId);
	else if (checkId !== undefined) {
		const check = tables.check(node, checkId);
		if (check !== undefined) tables.removeCheck(index, check);
	} else removeNode(tables, index, node);
}

/**
 * Fails if another living agent has the node's name. A node whose `serfHealth` check is critical or missing loses its name to the new
 * one.
 */
function assertNameFree(
	tables: CatalogTables,
	{ id, node }: Registration,
	holder: NodeRecord | undefined,
	renaming: boolean,
): void {
	if (id === "" || holder === undefined || foldCase(holder.id) === foldCase(id) || (holder.id === "" && !renaming))
		return;
	const alive = tables.check(holder.node, aliveCheckId);
	if (alive === undefined || alive.status === "critical") return;
	throw new DiscoError(
		"NODE_NAME_TAKEN",
		`node name ${holder.node} belongs to the living node with ID ${JSON.stringify(holder.id)}; give node ${id} another name than ${node}`,
	);
}

function assertServicesKnown(tables: CatalogTables, registration: Registration, renamed: NodeRecord | undefined): void {
	// Unlike elsewhere, the case of the ID counts here (measured with Consul).
	const has = (node: string, id: string) => tables.service(node, id)?.id === id;
	for (const { serviceId, checkId } of registration.checks) {
		if (serviceId === "" || serviceId === registration.service?.id || has(registration.node, serviceId)) continue;
		if (renamed !== undefined && has(renamed.node, serviceId)) continue;
		throw new DiscoError("SERVICE_UNKNOWN", `Unknown service ID '${serviceId}' for check ID '${checkId}'`);
	}
}

function ensureNode(
	tables: CatalogTables,
	index: number,
	existing: NodeRecord | undefined,
	registration: Registration,
): void {
	const record = nodeRecord(registration, existing?.node ?? registration.node, existing);
	if (existing !== undefined && sameContent(record(existing.modifyIndex), existing)) return;
	tables.putNode(index, record(index));
}

/**
 * Returns a function that makes the node's record for a log index. `node` is the stored name: a registration in other capitals does not
 * change it.
 */
function nodeRecord(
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
	// Add the new records first, so that no service is without an instance in between.
	tables.putNode(index, nodeRecord(registration, node, previous)(index));
	for (const service of tables.servicesOfNode(previous.node))
		putService(tables, index, { ...service, node, modifyIndex: index });
	for (const check of tables.checksOfNode(previous.node))
		tables.putCheck(index, { ...check, node, modifyIndex: index });
	removeNode(tables, index, previous.node);
}

/** Writes a service of an existing node. Does nothing if the same content is stored. */
export function ensureService(tables: CatalogTables, index: number, node: string, content: ServiceContent): void {
	const existing = tables.service(node, content.id);
	if (existing?.node === node && sameContent(content, existing, addedToService)) return;
	const added = { node, createIndex: existing?.createIndex ?? index, modifyIndex: index };
	putService(tables, index, Object.assign({}, content, added));
}

/** Writes a service. If its ID now belongs to another service name, its checks get that name. */
function putService(tables: CatalogTables, index: number, record: ServiceRecord): void {
	const existing = tables.service(record.node, record.id);
	tables.putService(index, record);
	if (existing === undefined || existing.service === record.service) return;
	const moved = { serviceId: record.id, serviceName: record.service, serviceTags: record.tags };
	for (const check of tables.checksOfInstance(record.node, record.id))
		tables.putCheck(index, { ...check, ...moved, modifyIndex: index });
}

/**
 * Writes a check of an existing node and, if it names one, of an existing service. The service's current name and tags are copied into
 * the check.
 */
export function ensureCheck(tables: CatalogTables, index: number, node: string, content: CheckContent): void {
	const service = content.serviceId === "" ? undefined : tables.service(node, content.serviceId);
	const existing = tables.check(node, content.checkId);
	const serviceName = service?.service ?? content.serviceName;
	const serviceTags = service === undefined ? content.serviceTags : service.tags;
	if (
		existing?.node === node &&
		existing.serviceName === serviceName &&
		sameContent(serviceTags, existing.serviceTags) &&
		sameContent(content, existing, ignoredInCheck)
	)
		return;
	const added = { node, serviceName, serviceTags, createIndex: existing?.createIndex ?? index, modifyIndex: index };
	tables.putCheck(index, Object.assign({}, content, added));
}

function removeNode(tables: CatalogTables, index: number, name: string): void {
	const node = tables.node(name);
	if (node === undefined) return;
	for (const check of tables.checksOfNode(name)) tables.removeCheck(index, check);
	for (const service of tables.servicesOfNode(name)) tables.removeService(index, service);
	tables.removeNode(index, node);
}

function removeService(tables: CatalogTables, index: number, node: string, id: string): void {
	const service = tables.service(node, id);
	if (service === undefined) return;
	for (const check of tables.checksOfInstance(node, id)) tables.removeCheck(index, check);
	tables.removeService(index, service);
}
