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
	let partialLine = "";

	try {
		for await (const chunk of response.body) {
			const lines = (partialLine + decoder.write(chunk)).split("\n");
			partialLine = lines.pop() ?? "";
			if (partialLine.length > lineLengthMax) {
				throw new DiscoError("ANSWER_TOO_LARGE", `a line is longer than ${lineLengthMax} characters`);
			}
			for (const line of lines) yield line;
		}
		if (partialLine !== "") yield partialLine;
	} finally {
		response.cancel();
	}
}
