import type { NodeRecord as ApiNode } from "../../lib/api/index.ts";
import { converting } from "../../lib/msgpack/index.ts";
import type { Locality, NodeRecord } from "../state/index.ts";
import { field, fieldsOf, optional, shownAs, unused } from "./fields.ts";
import { indexFields, recordForm, text, textMap } from "./forms.ts";
import { recordJson } from "./json.ts";
import { codecOf, msgpackOf } from "./msgpack.ts";
import { protobufOf } from "./protobuf.ts";
import { selectorsOf } from "./selectors.ts";

const region = recordForm<Locality>(
	fieldsOf<Locality>()({ region: field("Region", text), zone: field("Zone", text, { omits: (zone) => zone === "" }) }),
);

/** The `Locality` field of nodes and services. A locality without a region counts as absent. */
export const localityField = optional(
	"Locality",
	{
		...region,
		msgpack: {
			zero: undefined,
			write: (writer, value) => (value === undefined ? writer.nil() : region.msgpack.write(writer, value)),
			read: converting(region.msgpack, (value) => (value.region === "" ? undefined : value)),
		},
	},
	{ isNewer: true },
);
export const localityMsgpack = codecOf(localityField);

export const nodeFields = shownAs<ApiNode>()(
	fieldsOf<NodeRecord>()({
		id: field("ID", text, { protobuf: 1 }),
		node: field("Node", text, { protobuf: 2 }),
		address: field("Address", text, { protobuf: 3 }),
		datacenter: field("Datacenter", text, { protobuf: 4 }),
		partition: unused("Partition", text),
		peerName: unused("PeerName", text),
		taggedAddresses: field("TaggedAddresses", textMap, { protobuf: 5 }),
		meta: field("Meta", textMap, { protobuf: 6 }),
		locality: localityField,
		...indexFields,
	}),
);

export const nodeJson = recordJson<NodeRecord>(nodeFields);
export const nodeMsgpack = msgpackOf<NodeRecord>(nodeFields);
export const nodeSelectors = selectorsOf(nodeFields);
export const nodeProtobuf = protobufOf<NodeRecord>(nodeFields, 7);
