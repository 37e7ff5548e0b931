import type { NodeInfoRecord } from "../state/index.ts";
import { checkJson, checkSelectors } from "./check.ts";
import type { Selectors } from "./fields.ts";
import { mapJson } from "./forms.ts";
import type { Struct } from "./json.ts";
import { nodeSelectors } from "./node.ts";
import { serviceJson, serviceSelectors } from "./service.ts";

/**
 * Returns a node with its services and checks, as `/v1/internal/ui/nodes` shows it. Unlike other endpoints, this one
 * shows null instead of an empty list for a service that was registered without tags.
 */
export function nodeInfoShape({ node, services, checks }: NodeInfoRecord): Struct {
	return {
		ID: node.id,
		Node: node.node,
		Address: node.address,
		TaggedAddresses: mapJson(node.taggedAddresses),
		Meta: mapJson(node.meta),
		Services: services.map((service) => ({ ...serviceJson.shape(service), Tags: service.tags })),
		Checks: checks.map((check) => ({ ...checkJson.shape(check), ServiceTags: check.serviceTags })),
	};
}

const { ID, Node, Address, TaggedAddresses, Meta } = nodeSelectors;

/** The fields of a node with its services and checks that a filter can select. */
export const nodeInfoSelectors = {
	ID,
	Node,
	Address,
	TaggedAddresses,
	Meta,
	Services: { list: { fields: serviceSelectors } },
	Checks: { list: { fields: checkSelectors } },
} as Selectors;
