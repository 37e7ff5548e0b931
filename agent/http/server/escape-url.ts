import { isAscii } from "node:buffer";

/** Longer request lines are not examined. */
const lineBytesMax = 16 * 1024;
/** Matches a request line that may contain bytes that should have been percent-encoded. */
const requestLinePattern = /^[A-Z]{1,16} [!-~\x80-\xff]+ HTTP\/1\.[01]\r\n/;

/**
 * Percent-encodes the bytes above ASCII in the URL of the request with which `chunk` begins. Shells and older programs
 * send them unencoded, as in `?note=läuft`. Go accepts that, but node:http does not.
 */
export function withEscapedUrl(chunk: Buffer): Buffer {
	if (isAscii(chunk)) return chunk;

	const [line = ""] = requestLinePattern.exec(chunk.toString("latin1", 0, lineBytesMax)) ?? [];
	const escaped = line.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
	return escaped === line ? chunk : Buffer.concat([Buffer.from(escaped, "latin1"), chunk.subarray(line.length)]);
}
