import { formatDuration, tryParseDurationMs } from "../../lib/duration.ts";
import {
	type Decoder,
	durationMs,
	encodeJson,
	isZero,
	listOf,
	mapOf,
	schemaOf,
	text as textDecoder,
	withSchema,
} from "../../lib/json/index.ts";
import {
	type Codec,
	encode,
	i64,
	list,
	readConverted,
	readWithFastPath,
	recordOf,
	string,
} from "../../lib/msgpack/index.ts";
import { isNoResultMark } from "../state/index.ts";
import { type Form, optional } from "./fields.ts";
import { boolean, integer, text, texts } from "./forms.ts";
import { recordDecoder } from "./input.ts";
import type { Struct } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";
import { recordProtobuf } from "./protobuf.ts";

/** A health check's definition, keyed by the API's field names. It holds only the fields that are not empty. */
type Definition = Readonly<Record<string, unknown>>;

const nanosecondsPerMs = 1e6;
const nanosecondsPerSecond = 1e9;

/** A duration that is a string such as `10s` in records and in the API, and a number of nanoseconds in MessagePack. */
const duration: Form<string> = {
	json: (value) => value,
	text: encodeJson,
	decode: durationDecoder((ms) => (ms === 0 ? "" : formatDuration(ms))),
	msgpack: {
		zero: "",
		write: (writer, value) => writer.integer(parseNanoseconds(value)),
		read: (reader) => {
			const nanoseconds = i64.read(reader);
			return nanoseconds === 0 ? "" : formatDuration(nanoseconds / nanosecondsPerMs);
		},
	},
	protobuf: { type: "Duration", convert: (value) => durationMessage(parseNanoseconds(value)) },
};

/** A duration that is a number of nanoseconds in records, responses and MessagePack. */
const nanoseconds: Form<number> = {
	...integer,
	decode: durationDecoder((ms) => Math.round(ms * nanosecondsPerMs)),
	protobuf: { type: "Duration", convert: (value) => durationMessage(Number(value)) },
};

const headers: Form<Readonly<Record<string, readonly string[] | null>> | null> = {
	json: (value) => value,
	text: encodeJson,
	decode: mapOf(listOf(textDecoder)),
	msgpack: recordOf(list(string)),
	protobuf: {
		type: "map HeaderValue",
		convert: (value) => Object.fromEntries(Object.entries(value ?? {}).map(([name, Value]) => [name, { Value }])),
	},
};

const uint32: Form<number> = { ...integer, protobuf: { type: "uint32" } };

/**
 * The fields of a check's definition, in the order in which the API returns them. Records use the API's field names.
 */
const definitionFields = {
	Interval: optional("Interval", duration, { protobuf: 6 }),
	OutputMaxSize: optional("OutputMaxSize", uint32, { protobuf: 9 }),
	Timeout: optional("Timeout", duration, { protobuf: 7 }),
	DeregisterCriticalServiceAfter: optional("DeregisterCriticalServiceAfter", duration, { protobuf: 8 }),
	HTTP: optional("HTTP", text, { protobuf: 1 }),
	TLSServerName: optional("TLSServerName", text, { protobuf: 19 }),
	TLSSkipVerify: optional("TLSSkipVerify", boolean, { protobuf: 2 }),
	Header: optional("Header", headers, { protobuf: 3 }),
	Method: optional("Method", text, { protobuf: 4 }),
	Body: optional("Body", text, { protobuf: 18 }),
	DisableRedirects: optional("DisableRedirects", boolean, { protobuf: 22 }),
	TCP: optional("TCP", text, { protobuf: 5 }),
	TCPUseTLS: optional("TCPUseTLS", boolean, { isNewer: true }),
	UDP: optional("UDP", text, { protobuf: 23 }),
	H2PING: optional("H2PING", text, { protobuf: 20 }),
	OSService: optional("OSService", text, { protobuf: 24 }),
	H2PingUseTLS: optional("H2PingUseTLS", boolean, { protobuf: 21 }),
	ScriptArgs: optional("ScriptArgs", texts, { protobuf: 10 }),
	DockerContainerID: optional("DockerContainerID", text, { protobuf: 11 }),
	Shell: optional("Shell", text, { protobuf: 12 }),
	GRPC: optional("GRPC", text, { protobuf: 13 }),
	GRPCUseTLS: optional("GRPCUseTLS", boolean, { protobuf: 14 }),
	AliasNode: optional("AliasNode", text, { protobuf: 15 }),
	AliasService: optional("AliasService", text, { protobuf: 16 }),
	SessionName: optional("SessionName", text, { isNewer: true }),
	TTL: optional("TTL", nanoseconds, { protobuf: 17 }),
};

const allFieldsCodec = recordMsgpack<Definition>(definitionFields);
const emptyDefinition: Definition = Object.freeze({});
const emptyEncoded = encode(allFieldsCodec, emptyDefinition);
const fieldNames = Object.keys(definitionFields);

/**
 * Encodes a definition in MessagePack. Writing ignores unknown fields. Reading keeps only non-zero fields, in the API's
 * order. Most definitions are empty, so the encoding of an empty definition is precomputed.
 */
const definitionCodec: Codec<Definition> = {
	zero: emptyDefinition,
	write: (writer, value) => {
		// The loop body runs at most once. It tests whether the definition has any field, without allocating an array of
		// keys.
		for (const _ in value) {
			allFieldsCodec.write(writer, value);
			return;
		}
		writer.append(emptyEncoded);
	},
	read: readWithFastPath(
		{ encoded: emptyEncoded, value: emptyDefinition },
		readConverted(allFieldsCodec, (value) =>
			Object.fromEntries(fieldNames.flatMap((name) => (name in value ? [[name, value[name]]] : []))),
		),
	),
};

export const definitionProtobuf = recordProtobuf<Definition>(definitionFields);

const allFieldsDecoder = recordDecoder<Definition>(definitionFields, { ignoreUnknown: true });

/** Decodes a definition from a request, and drops the fields that are empty. */
const definitionDecoder: Decoder<Definition> = withSchema(schemaOf(allFieldsDecoder), (value, name) =>
	Object.fromEntries(Object.entries(allFieldsDecoder(value, name)).filter(([, fieldValue]) => !isZero(fieldValue))),
);

/** Returns the definition that clients see. */
const shown = (value: Definition) => (isNoResultMark(value) ? emptyDefinition : value);

/** The form of a check's definition in all records and messages. */
export const definition: Form<Definition> = {
	json: (value) => shown(value) as Struct,
	text: (value) => encodeJson(shown(value) as Struct),
	decode: definitionDecoder,
	msgpack: definitionCodec,
	protobuf: { type: "HealthCheckDefinition", convert: (value) => definitionProtobuf.convert(shown(value)) },
};

function durationDecoder<Value>(convert: (ms: number) => Value): Decoder<Value> {
	return withSchema(schemaOf(durationMs), (value, name) => convert(durationMs(value, name)));
}

function parseNanoseconds(duration: string): number {
	return Math.round((tryParseDurationMs(String(duration)) ?? 0) * nanosecondsPerMs);
}

/** Converts nanoseconds to protobuf's `Duration` message. */
function durationMessage(nanoseconds: number) {
	const seconds = Math.trunc(nanoseconds / nanosecondsPerSecond);
	return { seconds, nanos: Math.round(nanoseconds - seconds * nanosecondsPerSecond) };
}
