import { readConverted } from "../../lib/msgpack/index.ts";
import type { NodeRecord as ApiNode } from "../../protocol/api/index.ts";
import type { Locality, NodeRecord } from "../state/index.ts";
import { defineFields, field, matchApiType, optional, unused } from "./fields.ts";
import { indexFields, recordForm, text, textMap } from "./forms.ts";
import { recordJson } from "./json.ts";
import { fieldCodec, recordMsgpack } from "./msgpack.ts";
import { recordProtobuf } from "./protobuf.ts";
import { recordSelectors } from "./selectors.ts";

const localityForm = recordForm<Locality>(
	defineFields<Locality>()({
		region: field("Region", text),
		zone: field("Zone", text, { omits: (zone) => zone === "" }),
	}),
);

/** The `Locality` field of nodes and services. A locality without a region counts as absent. */
export const localityField = optional(
	"Locality",
	{
		...localityForm,
		msgpack: {
			zero: undefined,
			write: (writer, value) => (value === undefined ? writer.nil() : localityForm.msgpack.write(writer, value)),
			read: readConverted(localityForm.msgpack, (value) => (value.region === "" ? undefined : value)),
		},
	},
	{ isNewer: true },
);
export const localityMsgpack = fieldCodec(localityField);

export const nodeFields = matchApiType<ApiNode>()(
	defineFields<NodeRecord>()({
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
export const nodeMsgpack = recordMsgpack<NodeRecord>(nodeFields);
export const nodeSelectors = recordSelectors(nodeFields);
/** The protobuf form of a node. 7 is the field number of its indexes. */
export const nodeProtobuf = recordProtobuf<NodeRecord>(nodeFields, 7);
