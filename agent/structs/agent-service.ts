import type { ServiceContent } from "../state/index.ts";
import { field, optional } from "./fields.ts";
import { integer, text } from "./forms.ts";
import { joinedJson } from "./json.ts";
import { recordSelectors } from "./selectors.ts";
import { metaOrEmpty, serviceFields } from "./service.ts";

/** A service with the fields that its agent adds. */
interface AgentService {
	readonly content: ServiceContent;
	readonly datacenter: string;
	/** Present only in some responses. */
	readonly contentHash?: string;
}

/**
 * Split up the catalog's field table, because the agent API returns the fields in a different order. Fields whose names
 * start with an underscore here are dropped or replaced.
 */
const { kind, id, service, tags, meta, ports, address, socketPath, taggedAddresses, ...rest } = serviceFields;
const {
	port: _port,
	createIndex: _created,
	modifyIndex: _modified,
	locality,
	proxy,
	connect,
	peerName: _peer,
	...remainingFields
} = rest;

/** The fields that come first in a response, in order. */
const leadingFields = {
	kind,
	id,
	service,
	tags,
	meta: { ...meta, form: metaOrEmpty },
	port: field("Port", integer),
	ports,
	address,
	socketPath,
	taggedAddresses,
	...remainingFields,
};

/** The fields that a filter expression can select. */
export const agentServiceSelectors = recordSelectors(leadingFields);

/**
 * Encodes a service as the agent API returns it. Compared with the catalog API, the fields are in a different order,
 * empty values replace null, and the datacenter is always included. Each argument is a group of fields, and a function
 * that selects the object that holds their values.
 */
export const agentServiceJson = joinedJson<AgentService>(
	[leadingFields, ({ content }) => content],
	[{ contentHash: optional("ContentHash", text) }, (all) => all],
	[{ proxy, connect }, ({ content }) => content],
	[{ datacenter: field("Datacenter", text) }, (all) => all],
	[{ locality }, ({ content }) => content],
);
