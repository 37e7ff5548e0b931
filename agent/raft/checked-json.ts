import { crc32 } from "../../lib/checksum/index.ts";

/** Returns the content of a small file with two lines: the value as JSON, and the CRC-32 of that line. */
export function encodeChecked(value: object): Uint8Array {
	const json = JSON.stringify(value);
	return new TextEncoder().encode(`${json}\n${checksum(json)}\n`);
}

/** Returns the value that `encodeChecked` has encoded, or undefined if the file is missing or damaged. */
export function decodeChecked(bytes: Uint8Array | undefined): unknown {
	if (bytes === undefined) return undefined;

	const [json = "", storedChecksum] = new TextDecoder().decode(bytes).split("\n");
	return storedChecksum === checksum(json) ? JSON.parse(json) : undefined;
}

function checksum(json: string): string {
	return crc32(new TextEncoder().encode(json)).toString(16).padStart(8, "0");
}
