import { DiscoError } from "../../../lib/errors.ts";

/** Size of a frame's header in HashiCorp's yamux: version, type, flags, stream, length. */
export const frameHeaderBytes = 12;

export const frameTypes = ["data", "window", "ping", "go-away"] as const;
export type FrameType = (typeof frameTypes)[number];
export const flags = { syn: 1, ack: 2, fin: 4, rst: 8 } as const;

export interface FrameHeader {
	readonly type: FrameType;
	readonly flags: number;
	readonly stream: number;
	/**
	 * Depends on the type: the number of bytes that follow (`data`), the increase of the window (`window`), the ping's
	 * value (`ping`), or the reason (`go-away`).
	 */
	readonly length: number;
}

/**
 * Encodes a frame header. It avoids a DataView, for which V8 would move the small array off its heap; that takes longer
 * than encoding the frame.
 */
export function encodeFrame({ type, flags: flagBits, stream, length }: FrameHeader): Uint8Array {
	const bytes = new Uint8Array(frameHeaderBytes);
	writeUint32(bytes, 0, (frameTypes.indexOf(type) << 16) | flagBits);
	writeUint32(bytes, 4, stream);
	writeUint32(bytes, 8, length);
	return bytes;
}

/** Reads the header that begins at `offset`. Fails with `YAMUX_INVALID`. */
export function decodeFrame(bytes: Uint8Array, offset = 0): FrameHeader {
	const firstWord = readUint32(bytes, offset);
	const [version, typeNumber] = [firstWord >>> 24, (firstWord >>> 16) & 0xff];
	const type = frameTypes[typeNumber];
	if (version !== 0 || type === undefined)
		throw new DiscoError(
			"YAMUX_INVALID",
			`received an unsupported yamux frame (version ${version}, type ${typeNumber})`,
		);

	return {
		type,
		flags: firstWord & 0xffff,
		stream: readUint32(bytes, offset + 4),
		length: readUint32(bytes, offset + 8),
	};
}

function writeUint32(bytes: Uint8Array, offset: number, value: number): void {
	for (let at = 0; at < 4; at++) bytes[offset + at] = value >>> (24 - 8 * at);
}

function readUint32(bytes: Uint8Array, offset: number): number {
	let value = 0;
	for (let at = 0; at < 4; at++) value = value * 256 + (bytes[offset + at] as number);
	return value;
}
