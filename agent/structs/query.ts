import { type Decoder, objectOf, schemaOf, text as textDecoder, withSchema } from "../../lib/json/index.ts";
import { type Codec, readConverted, string, struct } from "../../lib/msgpack/index.ts";
import type {
	PreparedQueryContent,
	PreparedQueryRecord,
	QueryFailover,
	QueryService,
	QueryTemplate,
} from "../state/index.ts";
import { defineFields, type Form, field, unused } from "./fields.ts";
import { boolean, indexFields, integer, recordForm, recordsForm, text, textMap, textsOrNull } from "./forms.ts";
import { recordDecoder, withZeroDefaults } from "./input.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { recordContent } from "./new-record.ts";

type Target = NonNullable<QueryFailover["targets"]>[number];

/** Consul Enterprise clients send these fields, so requests may contain them. They are ignored. */
const accepts = ["Namespace", "Partition"];

const templateFields = defineFields<QueryTemplate>()({
	type: field("Type", text),
	regexp: field("Regexp", text),
	removeEmptyTags: field("RemoveEmptyTags", boolean),
});

const targetFields = defineFields<Target>()({
	peer: field("Peer", text),
	datacenter: field("Datacenter", text),
});

const failoverFields = defineFields<QueryFailover>()({
	nearestN: field("NearestN", integer),
	datacenters: field("Datacenters", textsOrNull),
	targets: field("Targets", recordsForm<Target>(targetFields, { accepts })),
});

const serviceFields = defineFields<QueryService>()({
	service: field("Service", text),
	failover: field("Failover", recordForm<QueryFailover>(failoverFields)),
	onlyPassing: field("OnlyPassing", boolean),
	ignoreCheckIds: field("IgnoreCheckIDs", textsOrNull),
	near: field("Near", text),
	tags: field("Tags", textsOrNull),
	nodeMeta: field("NodeMeta", textMap),
	serviceMeta: field("ServiceMeta", textMap),
	connect: unused("Connect", boolean),
	peer: unused("Peer", text, { absentAs: "" }),
});

const dnsCodec = struct({ TTL: string });
const dnsDecoder = objectOf({ TTL: textDecoder });

/** The TTL of DNS answers, which the API nests in an object. */
const dns: Form<string> = {
	json: (TTL) => ({ TTL }),
	text: (TTL) => `{"TTL":${text.text(TTL)}}`,
	decode: withSchema(schemaOf(dnsDecoder), (value, name) => dnsDecoder(value, name).TTL ?? ""),
	msgpack: {
		zero: "",
		write: (writer, TTL) => dnsCodec.write(writer, { TTL }),
		read: readConverted(dnsCodec, ({ TTL }) => TTL),
	},
};

const queryFields = defineFields<PreparedQueryRecord>()({
	id: field("ID", text),
	name: field("Name", text),
	session: field("Session", text),
	token: field("Token", text),
	template: field("Template", recordForm<QueryTemplate>(templateFields)),
	service: field("Service", recordForm<QueryService>(serviceFields, { accepts })),
	dnsTtl: field("DNS", dns),
	...indexFields,
});

export const queryJson = recordJson<PreparedQueryRecord>(queryFields);
export const queryMsgpack: Codec<PreparedQueryRecord> = recordMsgpack(queryFields);
/**
 * Decodes a prepared query as clients send it. Missing fields get their zero values, because the servers check later
 * that the required ones are set.
 */
export const queryInput: Decoder<PreparedQueryContent> = withZeroDefaults(
	recordDecoder(queryFields),
	recordContent(queryMsgpack.zero),
);
