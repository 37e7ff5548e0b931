import type { Message } from "./protobuf.ts";

// The OTLP 1.x messages that we send, with the field numbers from OTLP's .proto files. Each field is `[number, type]`,
// followed by "repeated" for a list.

const keyValue = { key: [1, "string"], value: [2, { stringValue: [1, "string"] }] } satisfies Message;
const resource = { attributes: [1, keyValue, "repeated"] } satisfies Message;
const scope = { name: [1, "string"], version: [2, "string"] } satisfies Message;
const times = { startTimeUnixNano: [2, "fixed64"], timeUnixNano: [3, "fixed64"] } satisfies Message;
const numberPoint = { ...times, asDouble: [4, "double"], attributes: [7, keyValue, "repeated"] } satisfies Message;
const quantile = { quantile: [1, "double"], value: [2, "double"] } satisfies Message;

const summaryPoint = {
	...times,
	count: [4, "fixed64"],
	sum: [5, "double"],
	quantileValues: [6, quantile, "repeated"],
	attributes: [7, keyValue, "repeated"],
} satisfies Message;

const histogramPoint = {
	...times,
	count: [4, "fixed64"],
	sum: [5, "double"],
	bucketCounts: [6, "fixed64", "repeated"],
	explicitBounds: [7, "double", "repeated"],
	attributes: [9, keyValue, "repeated"],
} satisfies Message;

const metric = {
	name: [1, "string"],
	description: [2, "string"],
	unit: [3, "string"],
	gauge: [5, { dataPoints: [1, numberPoint, "repeated"] }],
	sum: [7, { dataPoints: [1, numberPoint, "repeated"], aggregationTemporality: [2, "enum"], isMonotonic: [3, "bool"] }],
	histogram: [9, { dataPoints: [1, histogramPoint, "repeated"], aggregationTemporality: [2, "enum"] }],
	summary: [11, { dataPoints: [1, summaryPoint, "repeated"] }],
} satisfies Message;

const span = {
	traceId: [1, "hex"],
	spanId: [2, "hex"],
	parentSpanId: [4, "hex"],
	name: [5, "string"],
	kind: [6, "enum"],
	startTimeUnixNano: [7, "fixed64"],
	endTimeUnixNano: [8, "fixed64"],
	attributes: [9, keyValue, "repeated"],
} satisfies Message;

/** Body of `POST /v1/metrics`. */
export const metricsRequest = {
	resourceMetrics: [
		1,
		{ resource: [1, resource], scopeMetrics: [2, { scope: [1, scope], metrics: [2, metric, "repeated"] }, "repeated"] },
		"repeated",
	],
} satisfies Message;

/** Body of `POST /v1/traces`. */
export const tracesRequest = {
	resourceSpans: [
		1,
		{ resource: [1, resource], scopeSpans: [2, { scope: [1, scope], spans: [2, span, "repeated"] }, "repeated"] },
		"repeated",
	],
} satisfies Message;
