import { StringDecoder } from "node:string_decoder";
import { DiscoError } from "../../lib/errors.ts";
import type { StreamedAnswer } from "./transport.ts";

/** Maximum length of a line. */
const lineLengthMax = 1024 * 1024;

/**
 * Yields the lines of a streamed response, without their newlines. Calls `open` only when the first line is requested.
 * Error: `ANSWER_TOO_LARGE`.
 */
export async function* streamLines(open: () => Promise<StreamedAnswer>): AsyncGenerator<string, void, undefined> {
	const response = await open();
	const decoder = new StringDecoder("utf8");
	let rest = "";

	try {
		for await (const chunk of response.body) {
			const parts = (rest + decoder.write(chunk)).split("\n");
			rest = parts.pop() ?? "";
			if (rest.length > lineLengthMax) {
				throw new DiscoError("ANSWER_TOO_LARGE", `a line is longer than ${lineLengthMax} characters`);
			}
			for (const line of parts) yield line;
		}
		if (rest !== "") yield rest;
	} finally {
		response.cancel();
	}
}
