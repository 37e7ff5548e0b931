import type { Decoder } from "../../lib/json/index.ts";
import type { HealthCheck } from "../../protocol/api/index.ts";
import type { CheckContent, CheckRecord, Indexed } from "../state/index.ts";
import { definition } from "./check-definition.ts";
import { defineFields, type Form, field, matchApiType, unused } from "./fields.ts";
import { indexFields, integer, text, texts } from "./forms.ts";
import { recordDecoder, withZeroDefaults } from "./input.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { recordContent } from "./new-record.ts";
import { recordProtobuf } from "./protobuf.ts";
import { recordSelectors } from "./selectors.ts";

/**
 * The status is encoded as plain text, because the catalog accepts any string, not only the three standard statuses.
 */
const status = text as Form<CheckContent["status"]>;

/**
 * The fields of a health check, with their API names and protobuf field numbers. The encoders and decoders below are
 * generated from this table.
 */
const checkFields = matchApiType<HealthCheck>()(
	defineFields<CheckRecord>()({
		node: field("Node", text, { protobuf: 1 }),
		checkId: field("CheckID", text, { protobuf: 2 }),
		name: field("Name", text, { protobuf: 3 }),
		status: field("Status", status, { protobuf: 4 }),
		notes: field("Notes", text, { protobuf: 5 }),
		output: field("Output", text, { protobuf: 6 }),
		serviceId: field("ServiceID", text, { protobuf: 7 }),
		serviceName: field("ServiceName", text, { protobuf: 8 }),
		serviceTags: field("ServiceTags", texts, { protobuf: 9 }),
		type: field("Type", text, { protobuf: 12 }),
		interval: field("Interval", text, { protobuf: 15 }),
		timeout: field("Timeout", text, { protobuf: 16 }),
		exposedPort: field("ExposedPort", integer, { protobuf: 14 }),
		peerName: unused("PeerName", text),
		definition: field("Definition", definition, { protobuf: 10 }),
		...indexFields,
	}),
);

export const checkJson = recordJson<CheckRecord>(checkFields);
export const checkMsgpack = recordMsgpack<CheckRecord>(checkFields);

const { node: _node, ...empty } = recordContent(checkMsgpack.zero);
/** A check whose fields are all empty, as a base for checks that set only some of them. */
export const emptyCheck: CheckContent = Object.freeze(empty);

/** Decodes a check as clients register it in the catalog. Fields that the request omits are empty. */
export const checkInput: Decoder<Omit<CheckRecord, keyof Indexed>> = withZeroDefaults(
	recordDecoder(checkFields, { accepts: ["Namespace", "Partition"] }),
	recordContent(checkMsgpack.zero),
);

/** The fields that a filter expression can select. */
export const checkSelectors = recordSelectors(checkFields);

/** The number of the protobuf field that holds a check's `createIndex` and `modifyIndex`. */
const raftIndexFieldNumber = 11;
export const checkProtobuf = recordProtobuf<CheckRecord>(checkFields, raftIndexFieldNumber);
