import { quoteShort } from "../../lib/text/index.ts";
import { decodeResponse, type ResponseType } from "./otlp-messages.ts";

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
	const partial = Object(parseFields(response, "Response")["partialSuccess"]) as Fields;
	const rejected = Number(partial["rejectedDataPoints"] ?? partial["rejectedSpans"] ?? 0);
	const message = asText(partial["errorMessage"]);

	if (!(rejected > 0) && message === "") return undefined;
	return `${rejected} rejected${message === "" ? "" : `: ${quoteShort(message)}`}`;
}

/**
 * Returns the explanation for a rejected request: the message of a `google.rpc.Status`, or a proxy's error text. It can
 * be empty.
 */
export function describeRejection(response: OtlpResponse): string {
	const message = parseFields(response, "Status")["message"] ?? (isProtobuf(response) ? "" : response.body);
	const text = asText(message).trim();
	return text === "" ? "" : quoteShort(text);
}

function isProtobuf({ contentType }: OtlpResponse): boolean {
	return contentType.includes("protobuf");
}

type Fields = Readonly<Record<string, unknown>>;

function parseFields(response: OtlpResponse, type: ResponseType): Fields {
	const { body } = response;
	try {
		return Object(isProtobuf(response) ? decodeResponse(type, body) : JSON.parse(body.toString())) as Fields;
	} catch {
		// Empty bodies and proxy error pages have no fields.
		return {};
	}
}

function asText(value: unknown): string {
	return typeof value === "string" || Buffer.isBuffer(value) ? value.toString() : "";
}
