import { DiscoError } from "../../../lib/errors.ts";

/**
 * The size of a frame header in yamux, HashiCorp's stream multiplexing protocol. Its big-endian fields are the version
 * (1 byte), type (1), flags (2), stream ID (4) and length (4).
 */
export const frameHeaderBytes = 12;

/**
 * A frame's type is sent as its index in this list. `window` is a window update, and `go-away` announces the end of the
 * session.
 */
export const frameTypes = ["data", "window", "ping", "go-away"] as const;
export type FrameType = (typeof frameTypes)[number];
/**
 * `syn` opens a stream or starts a ping, `ack` acknowledges either, `fin` ends one direction of a stream, and `rst`
 * resets a stream.
 */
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
 * Encodes a frame header. It writes the bytes directly, because creating a DataView makes V8 move the small array off
 * its heap, which takes longer than encoding the header.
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
	for (let index = 0; index < 4; index++) bytes[offset + index] = value >>> (24 - 8 * index);
}

function readUint32(bytes: Uint8Array, offset: number): number {
	let value = 0;
	for (let index = 0; index < 4; index++) value = value * 256 + (bytes[offset + index] as number);
	return value;
}
