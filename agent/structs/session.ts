import { encodeJson } from "../../lib/json/index.ts";
import { type Codec, list, readConverted, string, struct } from "../../lib/msgpack/index.ts";
import type { SessionRecord } from "../state/index.ts";
import { nanoseconds } from "./durations.ts";
import { defineFields, type Form, field, optional } from "./fields.ts";
import { indexFields, text, textsOrNull } from "./forms.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";

/** A session or a request for one, as it is sent between agents. */
export interface SessionMessage extends Omit<SessionRecord, "behavior" | "nodeChecks" | "createdMs"> {
	/** `release` or `delete` in a stored session. A request has not been validated yet, so it may contain any string. */
	readonly behavior: string;
	/** Null if the message has no such list. */
	readonly nodeChecks: readonly string[] | null;
}

const checkCodec = list(struct({ ID: string, Namespace: string }));

function checksJson(ids: readonly string[]) {
	return ids.length === 0 ? null : ids.map((id) => ({ ID: id, Namespace: "" }));
}

/** Each service check is an ID with a namespace. An empty list is encoded as null. */
const serviceChecks: Form<readonly string[]> = {
	json: checksJson,
	text: (ids) => encodeJson(checksJson(ids)),
	msgpack: {
		zero: [],
		write: (writer, ids) => checkCodec.write(writer, checksJson(ids)),
		read: readConverted(checkCodec, (checks) => (checks ?? []).map(({ ID }) => ID)),
	},
};

const sessionFields = defineFields<SessionMessage>()({
	id: field("ID", text),
	name: field("Name", text),
	node: field("Node", text),
	lockDelayMs: field("LockDelay", nanoseconds),
	behavior: field("Behavior", text),
	ttl: field("TTL", text),
	nodeChecks: field("NodeChecks", textsOrNull),
	serviceChecks: field("ServiceChecks", serviceChecks),
	oldChecks: optional("Checks", textsOrNull),
	...indexFields,
});

export const sessionJson = recordJson<SessionRecord>(sessionFields);
export const sessionMsgpack: Codec<SessionMessage> = recordMsgpack(sessionFields);

/** Converts a session that another agent has sent into a record. */
export function toSessionRecord(message: SessionMessage): SessionRecord {
	return {
		...message,
		behavior: message.behavior === "delete" ? "delete" : "release",
		nodeChecks: message.nodeChecks ?? [],
	};
}
