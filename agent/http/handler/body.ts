import { type Steps, withoutPause } from "../../../lib/async/steps.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { bodyText, type Decoder, decodeBody, type JsonBody } from "../../../lib/json/index.ts";
import { textEncoding } from "../../../lib/text/index.ts";
import type { ApiRequest } from "./route.ts";

/**
 * Number of bytes to decode before yielding to the event loop. This takes a few milliseconds in the worst case, which
 * is invalid UTF-8.
 */
const stepBytes = 64 * 1024;

/**
 * Decodes a body as text, pausing between steps. UTF-16 is also accepted, because the body may come from a file that
 * was saved that way. Invalid UTF-8 becomes U+FFFD, as in Consul.
 */
export function* decodeTextInSteps(body: Uint8Array): Steps<string> {
	const decoder = new TextDecoder(textEncoding(body));
	if (body.length <= stepBytes) return decoder.decode(body);

	const pieces: string[] = [];
	for (let at = 0; at < body.length; at += stepBytes) {
		yield;
		pieces.push(decoder.decode(body.subarray(at, at + stepBytes), { stream: at + stepBytes < body.length }));
	}
	return pieces.join("");
}

/**
 * Returns the body for `decodeBody`: the result that `dispatch` has already parsed if the body is large, or else its
 * text.
 */
export function jsonBody({ body, parsedBody }: ApiRequest): JsonBody {
	return parsedBody ?? withoutPause(decodeTextInSteps(body));
}

/** Returns whether a body contains only whitespace. */
export function isBlank(body: JsonBody): boolean {
	return !/\S/.test(bodyText(body));
}

/**
 * Decodes a JSON body like `decodeBody`, but starts the message of the 400 error with `prefix`. Some of Consul's
 * endpoints use a different prefix than the usual "Request decode failed".
 */
export function decodeBodyWithPrefix<Value>(prefix: string, body: JsonBody, decode: Decoder<Value>): Value {
	try {
		return decodeBody(body, decode);
	} catch (error) {
		throw new DiscoError("HTTP_BAD_REQUEST", `${prefix}: ${errorMessage(error)}`, { cause: error });
	}
}
