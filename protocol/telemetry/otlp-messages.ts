import { defineMessages, type MessageDefinitions } from "../../lib/formats/protobuf.ts";

const times = { startTimeUnixNano: "fixed64 2", timeUnixNano: "fixed64 3" };
const totals = { ...times, count: "fixed64 4", sum: "double 5" };

/** The OTLP 1.x messages that we use, with the numbers from OTLP's .proto files and the names of the JSON form. */
const definitions: MessageDefinitions = {
	AnyValue: { stringValue: "string 1" },
	KeyValue: { key: "string 1", value: "AnyValue 2" },
	Resource: { attributes: "repeated KeyValue 1" },
	Scope: { name: "string 1", version: "string 2" },

	MetricsRequest: { resourceMetrics: "repeated ResourceMetrics 1" },
	ResourceMetrics: { resource: "Resource 1", scopeMetrics: "repeated ScopeMetrics 2" },
	ScopeMetrics: { scope: "Scope 1", metrics: "repeated Metric 2" },
	Metric: {
		name: "string 1",
		description: "string 2",
		unit: "string 3",
		gauge: "Gauge 5",
		sum: "Sum 7",
		histogram: "Histogram 9",
		summary: "Summary 11",
	},
	Gauge: { dataPoints: "repeated NumberPoint 1" },
	Sum: { dataPoints: "repeated NumberPoint 1", aggregationTemporality: "uint32 2", isMonotonic: "bool 3" },
	Histogram: { dataPoints: "repeated HistogramPoint 1", aggregationTemporality: "uint32 2" },
	Summary: { dataPoints: "repeated SummaryPoint 1" },
	NumberPoint: { ...times, asDouble: "double 4", attributes: "repeated KeyValue 7" },
	HistogramPoint: {
		...totals,
		bucketCounts: "repeated fixed64 6",
		explicitBounds: "repeated double 7",
		attributes: "repeated KeyValue 9",
	},
	SummaryPoint: { ...totals, quantileValues: "repeated Quantile 6", attributes: "repeated KeyValue 7" },
	Quantile: { quantile: "double 1", value: "double 2" },

	TracesRequest: { resourceSpans: "repeated ResourceSpans 1" },
	ResourceSpans: { resource: "Resource 1", scopeSpans: "repeated ScopeSpans 2" },
	ScopeSpans: { scope: "Scope 1", spans: "repeated Span 2" },
	Span: {
		traceId: "bytes 1",
		spanId: "bytes 2",
		parentSpanId: "bytes 4",
		name: "string 5",
		kind: "uint32 6",
		startTimeUnixNano: "fixed64 7",
		endTimeUnixNano: "fixed64 8",
		attributes: "repeated KeyValue 9",
	},

	// The response to traces has the same numbers. Texts are read as bytes, so that invalid UTF-8 does not hide them.
	Response: { partialSuccess: "PartialSuccess 1" },
	PartialSuccess: { rejectedDataPoints: "int64 1", errorMessage: "bytes 2" },
	Status: { message: "bytes 2" },
};

// Zeros must be sent, because receivers drop a point without `asDouble`.
const root = defineMessages(definitions, "2023");

const idFields: ReadonlySet<string> = new Set(["traceId", "spanId", "parentSpanId"]);

/** Encodes the JSON form of a request as protobuf. */
export function encodeRequest(kind: "metrics" | "traces", body: object): Buffer {
	if (kind === "metrics") return root.lookupType("MetricsRequest").encode(body).finish() as Buffer;

	// The JSON form has hexadecimal IDs, which protobufjs would read as base64.
	const withBinaryIds: object = JSON.parse(JSON.stringify(body), (name, value) =>
		idFields.has(name) ? Buffer.from(value, "hex") : value,
	);
	return root.lookupType("TracesRequest").encode(withBinaryIds).finish() as Buffer;
}

export type ResponseType = "Response" | "Status";

/** Decodes a receiver's response. Throws if it is malformed. */
export function decodeResponse(name: ResponseType, bytes: Buffer): object {
	const type = root.lookupType(name);
	return type.toObject(type.decode(bytes), { longs: Number });
}
