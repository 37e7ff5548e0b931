import { DiscoError } from "../../../../lib/errors.ts";
import {
	anything,
	bodyText,
	type Decoded,
	type Decoder,
	type JsonBody,
	listOf,
	mapOf,
	objectOf,
	schemaOf,
	text,
	unsigned64,
	withSchema,
} from "../../../../lib/json/index.ts";
import type { TxnOperation } from "../../../endpoints/index.ts";
import {
	buildCatalogService,
	completeCheck,
	completeService,
	localityField,
	parseLocality,
	serviceObject,
} from "../../../registration/index.ts";
import { checkInput, emptyCheck } from "../../../structs/index.ts";
import { decodeBodyWithPrefix } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";

/** Decodes base64 (RFC 4648 section 4) like Go: padding is required, and line breaks are ignored. */
const base64Bytes: Decoder<Uint8Array> = withSchema({ type: "string", description: "base64" }, (value, field) => {
	const input = text(value, field);
	// Fast path for valid input without line breaks.
	if (input.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(input)) return Buffer.from(input, "base64");

	const encoded = input.replace(/[\r\n]/g, "");
	const illegalAt = encoded.search(/[^A-Za-z0-9+/=]/);
	const isPaddingValid = illegalAt < 0 && /^[^=]*={0,2}$/.test(encoded) && encoded.length % 4 === 0;
	if (isPaddingValid) return Buffer.from(encoded, "base64");

	const at = illegalAt >= 0 ? illegalAt : encoded.length;
	throw new DiscoError(
		"JSON_FIELD_INVALID",
		`illegal base64 data at input byte ${at} of ${field}; encode the value as base64`,
	);
});

const kvShape = {
	Verb: text,
	Key: text,
	Value: base64Bytes,
	Flags: unsigned64,
	Index: unsigned64,
	Session: text,
	Namespace: anything,
	Partition: anything,
} as const;

const nodeShape = {
	ID: text,
	Node: text,
	Address: text,
	Datacenter: text,
	TaggedAddresses: mapOf(text),
	Meta: mapOf(text),
	Locality: localityField,
	CreateIndex: anything,
	ModifyIndex: unsigned64,
	Partition: anything,
	PeerName: anything,
} as const;

const modifyIndexField = objectOf({ ModifyIndex: unsigned64 }, { ignoreUnknown: true });

const operationObject = objectOf({
	KV: objectOf(kvShape),
	Node: objectOf({ Verb: text, Node: objectOf(nodeShape) }),
	Service: objectOf({ Verb: text, Node: text, Service: withIndex(serviceObject) }),
	Check: objectOf({ Verb: text, Check: withIndex(checkInput) }),
});

/** Extends a record's decoder so that it also returns the `ModifyIndex`, which check-and-set operations compare. */
function withIndex<Fields>(decode: Decoder<Fields>): Decoder<{ readonly fields: Fields; readonly index: number }> {
	return withSchema(schemaOf(decode), (value, field) => ({
		fields: decode(value, field),
		index: Number(modifyIndexField(value, field).ModifyIndex ?? 0n),
	}));
}

/** Decodes the body of `PUT /v1/txn`. */
export const operationList = listOf(operationObject);

/**
 * Parses the body of `PUT /v1/txn`, and fails with 400 (`HTTP_BAD_REQUEST`) if its structure is invalid. Missing fields
 * are not an error here; they are reported later as errors of the individual operation.
 */
export function parseTxn(body: JsonBody, datacenter: string): readonly TxnOperation[] {
	// `null` is a transaction without operations, as in Go.
	if (/^\s*null/.test(bodyText(body))) return [];
	return decodeBodyWithPrefix("Failed to parse body", body, operationList)
		.map((fields) => toOperation(fields, datacenter))
		.filter((operation) => operation !== undefined);
}

/**
 * Converts one decoded list entry to an operation. Returns undefined for an entry that has none of the four keys,
 * because Consul ignores those.
 */
function toOperation(
	{ KV: kv, Node: node, Service: service, Check: check }: ReturnType<typeof operationObject>,
	datacenter: string,
): TxnOperation | undefined {
	if (kv !== undefined) return kvOperation(kv);

	if (node !== undefined) {
		const { Node: fields = {}, Verb: verb = "" } = node;
		return { kind: "node", verb, node: nodeContent(fields, datacenter), index: Number(fields.ModifyIndex ?? 0n) };
	}

	if (service !== undefined) {
		const { fields, index } = service.Service ?? { fields: {}, index: 0 };
		return {
			kind: "service",
			verb: service.Verb ?? "",
			node: service.Node ?? "",
			service: completeService(buildCatalogService(fields, badRequest)),
			index,
		};
	}

	if (check !== undefined) {
		const { fields, index } = check.Check ?? { fields: { ...emptyCheck, node: "" }, index: 0 };
		const { node, ...content } = fields;
		return { kind: "check", verb: check.Verb ?? "", node, check: completeCheck(content), index };
	}

	return undefined;
}

function kvOperation(fields: Decoded<typeof kvShape>): TxnOperation {
	return {
		kind: "kv",
		verb: fields.Verb ?? "",
		key: fields.Key ?? "",
		value: fields.Value ?? new Uint8Array(),
		flags: fields.Flags ?? 0n,
		index: fields.Index === undefined ? 0 : Number(fields.Index),
		session: fields.Session ?? "",
	};
}

function nodeContent(fields: Decoded<typeof nodeShape>, datacenter: string) {
	return {
		id: fields.ID ?? "",
		node: fields.Node ?? "",
		address: fields.Address ?? "",
		datacenter: fields.Datacenter || datacenter,
		taggedAddresses: fields.TaggedAddresses ?? null,
		meta: fields.Meta ?? null,
		...parseLocality(fields.Locality, badRequest),
	};
}
