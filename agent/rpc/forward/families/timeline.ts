import { DiscoError } from "../../../../lib/errors.ts";
import {
	bodyValue,
	boolean,
	decodeBody,
	listOf,
	mapOf,
	number,
	objectOf,
	text,
	toPlainData,
} from "../../../../lib/json/index.ts";
import type { Endpoints, TimelineEndpoints } from "../../../endpoints/index.ts";
import type { TimelineQuery, TimelineRecord } from "../../../state/index.ts";
import { methods } from "../../wire/methods.ts";
import type { ServedMethod } from "../../wire/rpc.ts";
import { type Caller, sendRead, servedRead } from "../caller.ts";

// The timeline lists the recent changes in a datacenter. Queries and their results travel as JSON strings, which the
// decoders below validate.

// Unknown fields are ignored, because newer agents may send additional ones.
const lenient = { ignoreUnknown: true };
const positionDecoder = objectOf({ index: number, order: number }, lenient);

const queryDecoder = objectOf(
	{
		sinceMs: number,
		service: text,
		node: text,
		key: text,
		session: text,
		kinds: listOf(text),
		search: text,
		before: positionDecoder,
		limit: number,
	},
	lenient,
);

const changeDecoder = objectOf(
	{
		index: number,
		order: number,
		timeMs: number,
		kind: text,
		node: text,
		serviceName: text,
		serviceId: text,
		checkId: text,
		checkName: text,
		key: text,
		session: text,
		before: text,
		after: text,
		output: text,
		starting: text,
		checks: mapOf(text),
		isDeregistered: boolean,
		author: text,
		note: text,
		changes: number,
		firstMs: number,
	},
	lenient,
);

const pageDecoder = objectOf({ sinceMs: number, changes: listOf(changeDecoder), next: text }, lenient);

/** Returns timeline endpoints that send each call to a server. */
export function timelineClient(caller: Caller): TimelineEndpoints {
	return {
		changes: (query, options) =>
			sendRead(caller, methods.timeline, {
				fields: { Question: JSON.stringify(query) },
				options,
				extract: ({ Answer }) => parseReply(Answer),
			}),
	};
}

/** Returns the RPC method that receives the calls of `timelineClient` on a server. */
export function timelineServed({ timeline }: Endpoints): ServedMethod[] {
	if (timeline === undefined) return [];
	return [
		servedRead(
			methods.timeline,
			({ Question }, options) => timeline.changes(parseQuery(Question), options),
			(reply) => ({ Answer: JSON.stringify(reply) }),
		),
	];
}

/** Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`. */
function parseQuery(json: string): TimelineQuery {
	const { limit, before, ...filters } = decodeBody(json, queryDecoder);
	if (limit === undefined) throw missingField("limit");
	if (before === undefined) return { ...filters, limit };

	const { index, order } = before;
	if (index === undefined || order === undefined) throw missingField("before.index or before.order");
	return { ...filters, limit, before: { index, order } };
}

/** Fails with the same errors as `parseQuery`. */
function parseReply(json: string): TimelineRecord {
	const value = bodyValue(json);
	if (pageDecoder(value, "").changes === undefined) throw missingField("changes");
	// Return the parsed JSON rather than the decoder's output, because the decoder drops null members. In a change, null
	// means that the value is unknown.
	return toPlainData(value) as unknown as TimelineRecord;
}

function missingField(field: string): DiscoError {
	return new DiscoError("JSON_FIELD_INVALID", `failed to decode a timeline message: field ${field} is missing`);
}
