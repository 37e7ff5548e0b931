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

const { kind, id, service, tags, meta, ports, address, socketPath, taggedAddresses, ...rest } = serviceFields;
const {
	port: _port,
	createIndex: _created,
	modifyIndex: _modified,
	locality,
	proxy,
	connect,
	peerName: _peer,
	...others
} = rest;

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
	...others,
};

export const agentServiceSelectors = recordSelectors(leadingFields);

/**
 * A service as the agent API returns it: with its fields in a different order, with empty values instead of null, and
 * always with its datacenter.
 */
export const agentServiceJson = joinedJson<AgentService>(
	[leadingFields, ({ content }) => content],
	[{ contentHash: optional("ContentHash", text) }, (all) => all],
	[{ proxy, connect }, ({ content }) => content],
	[{ datacenter: field("Datacenter", text) }, (all) => all],
	[{ locality }, ({ content }) => content],
);
