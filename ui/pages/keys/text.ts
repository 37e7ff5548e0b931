const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Maximum number of bytes that are shown of a binary value. */
const hexBytesMax = 4_096;

/** Decodes a value without losing any bytes. Returns undefined if it is not valid UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
	try {
		return utf8.decode(bytes);
	} catch {
		return undefined;
	}
}

/** Returns a value as text, or a hex dump of its first bytes if it is not valid UTF-8. */
export function displayText(bytes: Uint8Array): string {
	return decodeUtf8(bytes) ?? hexDump(bytes);
}

/** Formats the first bytes as lines of offset, hex and ASCII. */
export function hexDump(bytes: Uint8Array): string {
	const lines: string[] = [];
	for (let offset = 0; offset < Math.min(bytes.length, hexBytesMax); offset += 16) {
		const lineBytes = [...bytes.subarray(offset, offset + 16)];
		const hex = lineBytes.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
		const ascii = lineBytes.map((byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : ".")).join("");
		// 47 is the width of a full line: 16 pairs of digits and the spaces between them.
		lines.push(`${offset.toString(16).padStart(6, "0")}  ${hex.padEnd(47)}  ${ascii}`);
	}

	// The checksum lets a comparison of two dumps show a difference in the part that they leave out.
	const rest = bytes.subarray(hexBytesMax);
	if (rest.length > 0) lines.push(`… and ${rest.length} more bytes (checksum ${checksum(rest)})`);
	return lines.join("\n");
}

/** Returns the 32-bit FNV-1a hash in hex. */
function checksum(bytes: Uint8Array): string {
	const hash = bytes.reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193), 0x811c9dc5);
	return (hash >>> 0).toString(16).padStart(8, "0");
}
