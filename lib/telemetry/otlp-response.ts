import { quoteShort } from "../text/index.ts";
import { decodeFields } from "./protobuf.ts";

/** The body of a receiver's response. */
export interface OtlpResponse {
	readonly contentType: string;
	readonly body: Buffer;
}

/**
 * Describes the data that a receiver rejected in an otherwise successful request. Returns undefined if it accepted
 * everything.
 */
export function describePartialSuccess(response: OtlpResponse): string | undefined {
	const { rejected, message } = isProtobuf(response)
		? parseProtobufPartialSuccess(response.body)
		: parseJsonPartialSuccess(response.body);
	if (!(rejected > 0) && message === "") return undefined;
	return `${rejected} rejected${message === "" ? "" : `: ${quoteShort(message)}`}`;
}

/**
 * Returns the explanation for a rejected request: the message of a `google.rpc.Status`, or a proxy's error text. It can
 * be empty.
 */
export function describeRejection(response: OtlpResponse): string {
	const { body } = response;
	// Field 2 of `google.rpc.Status` is its message.
	const message = isProtobuf(response) ? decodeFields(body).get(2) : (parseJsonFields(body)["message"] ?? body);
	const text = asText(message).trim();
	return text === "" ? "" : quoteShort(text);
}

/** Parses a `Retry-After` header, which holds seconds or a date, into a delay. Returns 0 if it holds neither. */
export function retryAfterMs(header: string | undefined, nowMs: number): number {
	const text = header?.trim() ?? "";
	const waitMs = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - nowMs;
	return waitMs > 0 ? waitMs : 0;
}

function isProtobuf({ contentType }: OtlpResponse): boolean {
	return contentType.includes("protobuf");
}

/**
 * Field 1 of the response is `partial_success`. Within that, field 1 is the number of rejected items, and field 2 the
 * message.
 */
function parseProtobufPartialSuccess(body: Buffer) {
	const partial = decodeFields(body).get(1);
	const fields = decodeFields(Buffer.isBuffer(partial) ? partial : Buffer.alloc(0));
	return { rejected: Number(fields.get(1) ?? 0), message: asText(fields.get(2)) };
}

function parseJsonPartialSuccess(body: Buffer) {
	const { rejectedDataPoints, rejectedSpans, errorMessage } = Object(parseJsonFields(body)["partialSuccess"]) as Fields;
	return { rejected: Number(rejectedDataPoints ?? rejectedSpans ?? 0), message: asText(errorMessage) };
}

type Fields = Readonly<Record<string, unknown>>;

function parseJsonFields(body: Buffer): Fields {
	try {
		return Object(JSON.parse(body.toString())) as Fields;
	} catch {
		// Empty bodies and proxy error pages have no fields.
		return {};
	}
}

function asText(value: unknown): string {
	return typeof value === "string" || Buffer.isBuffer(value) ? value.toString() : "";
}
