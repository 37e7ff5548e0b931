import type { Steps } from "../async/steps.ts";
import type { Decoder } from "./decode.ts";
import { type Json, type JsonLimits, parseFirstJson, readJson } from "./parse.ts";

/** Limits the number of values in a request's body, because decoding more would block the event loop for too long. */
export const bodyLimits: JsonLimits = { valuesMax: 262_144, membersMax: 65_536 };

/**
 * A body that was parsed in advance. If it is invalid, the error is deferred until `value` is called, because each
 * handler reports it in its own way.
 */
export interface ParsedBody {
	readonly text: string;
	value(): Json;
}

/** The text of a body, or a body that has already been parsed. */
export type JsonBody = string | ParsedBody;

/** Decodes the first JSON value of a request's body. Fails with `JSON_INVALID` or `JSON_FIELD_INVALID`. */
export function decodeBody<Value>(body: JsonBody, decode: Decoder<Value>): Value {
	return decode(bodyValue(body), "");
}

/**
 * Returns the first JSON value of a body. `null` counts as an empty object, because decoding it in Go leaves every
 * field unchanged.
 */
export function bodyValue(body: JsonBody): Json {
	const value = typeof body === "string" ? parseFirstJson(body, bodyLimits) : body.value();
	return value ?? new Map<string, Json>();
}

/** Returns the text of a body. */
export function bodyText(body: JsonBody): string {
	return typeof body === "string" ? body : body.text;
}

/**
 * Parses a body with pauses, so that a large one does not block the event loop. Errors are deferred (see `ParsedBody`).
 */
export function* parseBody(text: string, limits = bodyLimits): Steps<ParsedBody> {
	try {
		const value = yield* readJson({ text, at: 0 }, limits);
		return { text, value: () => value };
	} catch (error) {
		return {
			text,
			value: () => {
				throw error;
			},
		};
	}
}
