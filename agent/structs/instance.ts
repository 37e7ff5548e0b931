import { type Codec, readConverted } from "../../lib/msgpack/index.ts";
import type { InstanceRecord, StringMap } from "../state/index.ts";
import { checkJson } from "./check.ts";
import { type Fields, field, optional } from "./fields.ts";
import { integer, text } from "./forms.ts";
import { joinedJson, type RecordJson, type Struct } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { nodeFields, nodeJson } from "./node.ts";
import { recordSelectors } from "./selectors.ts";
import {
	metaOrEmpty,
	type ServiceMessage,
	serviceFields,
	serviceFromMessage,
	serviceJson,
	serviceMessage,
	sidecarField,
} from "./service.ts";

/** An element of `/v1/health/service/NAME`. */
export const healthEntryJson: RecordJson<InstanceRecord> = {
	shape: ({ node, service, checks }) => ({
		Node: nodeJson.shape(node),
		Service: serviceJson.shape(service),
		Checks: checks.map(checkJson.shape),
	}),
	view: (instance) => new HealthEntryView(instance) as unknown as Struct,
	text: ({ node, service, checks }) =>
		`{"Node":${nodeJson.text(node)},"Service":${serviceJson.text(service)},"Checks":[${checks.map(checkJson.text).join()}]}`,
};

/** Exposes the fields of a health entry as getters, so that a filter computes only the fields that it reads. */
class HealthEntryView {
	readonly #instance: InstanceRecord;

	constructor(instance: InstanceRecord) {
		this.#instance = instance;
	}

	get Node(): Struct {
		return nodeJson.view(this.#instance.node);
	}

	get Service(): Struct {
		return serviceJson.view(this.#instance.service);
	}

	get Checks(): readonly Struct[] {
		return this.#instance.checks.map(checkJson.view);
	}
}

// The rest of this file describes the elements of `/v1/catalog/service/NAME`, which combine the fields of the node and
// the service.

const { id, node, address, datacenter, taggedAddresses, meta } = nodeFields;
const catalogNodeFields = { id, node, address, datacenter, taggedAddresses, meta: { ...meta, name: "NodeMeta" } };

const catalogServiceFields: Fields = {
	...prefixServiceFields(serviceFields),
	kind: field("ServiceKind", text),
	service: field("ServiceName", text),
	meta: field("ServiceMeta", metaOrEmpty),
	port: field("ServicePort", integer),
	socketPath: optional("ServiceSocketPath", text, { absentAs: "" }),
};

/**
 * Returns the service's fields in the order of the catalog response, prefixed with `Service`. `PeerName` and the
 * indexes keep their names.
 */
function prefixServiceFields(fields: typeof serviceFields): Fields {
	const { kind, id, service, tags, address, taggedAddresses, weights, ...rest } = fields;
	const { locallyRegisteredAsSidecar: _, peerName, createIndex, modifyIndex, ...others } = rest;
	const fieldsToPrefix: Fields = { kind, id, service, tags, address, taggedAddresses, weights, ...others };

	return {
		...Object.fromEntries(
			Object.entries(fieldsToPrefix).map(([key, each]) => [key, { ...each, name: `Service${each.name}` }]),
		),
		peerName,
		createIndex,
		modifyIndex,
	};
}

export const catalogServiceJson = joinedJson<InstanceRecord>(
	[catalogNodeFields, ({ node }) => node],
	[catalogServiceFields, ({ service }) => service],
);

export const catalogServiceSelectors = {
	...recordSelectors(catalogNodeFields),
	...recordSelectors(catalogServiceFields),
};

/**
 * A catalog entry as it is sent between agents: the fields of the service, plus those of the node under different
 * names.
 */
interface CatalogServiceMessage extends ServiceMessage {
	/** The name of the node. */
	readonly node: string;
	readonly nodeId: string;
	readonly nodeAddress: string;
	readonly datacenter: string;
	readonly nodeAddresses: StringMap | null;
	readonly nodeMeta: StringMap | null;
}

const messageCodec = recordMsgpack<CatalogServiceMessage>({
	nodeId: catalogNodeFields.id,
	node: catalogNodeFields.node,
	nodeAddress: catalogNodeFields.address,
	datacenter: catalogNodeFields.datacenter,
	nodeAddresses: catalogNodeFields.taggedAddresses,
	nodeMeta: catalogNodeFields.meta,
	...catalogServiceFields,
	sidecar: { ...sidecarField, name: "ServiceSidecarService" },
});

/**
 * Encodes a catalog entry for messages between agents. The message carries no checks and no node indexes, so a decoded
 * record has an empty list of checks, and its node's indexes are 0.
 */
export const catalogServiceMsgpack: Codec<InstanceRecord> = {
	zero: toInstanceRecord(messageCodec.zero),
	write: (writer, { node, service }) =>
		messageCodec.write(writer, {
			...serviceMessage(service),
			node: node.node,
			nodeId: node.id,
			nodeAddress: node.address,
			datacenter: node.datacenter,
			nodeAddresses: node.taggedAddresses,
			nodeMeta: node.meta,
		}),
	read: readConverted(messageCodec, toInstanceRecord),
};

function toInstanceRecord(decoded: CatalogServiceMessage): InstanceRecord {
	const { nodeId: id, nodeAddress: address, datacenter, nodeAddresses, nodeMeta: meta, ...service } = decoded;
	const { node } = service;
	return {
		node: { id, node, address, datacenter, taggedAddresses: nodeAddresses, meta, createIndex: 0, modifyIndex: 0 },
		service: serviceFromMessage(service),
		checks: [],
	};
}

/**
 * Returns an instance as the `?filter=` of the service list sees it in Consul, where all node fields except the name
 * are empty.
 */
export function listedServiceShape(instance: InstanceRecord): Struct {
	return { ...catalogServiceJson.shape(instance), ...emptyNodeFields };
}

const emptyNodeFields = { ID: "", Address: "", Datacenter: "", TaggedAddresses: null, NodeMeta: null } as const;
