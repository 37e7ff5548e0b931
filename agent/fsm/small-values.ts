/** Values larger than this get their own buffer. */
const smallBytesMax = 256;
/**
 * Size of a block that small values share. A block stays in memory as long as any of its values does, so blocks are
 * small: a long-lived key among many short-lived ones then wastes little memory.
 */
const blockBytes = 1024;

let block = new ArrayBuffer(0);
let usedBytes = 0;

/**
 * Copies a value that may stay in memory for a long time. Small values share blocks, because a typed array with its own
 * buffer needs about 400 bytes more than one that shares a buffer.
 */
export function copyForStorage(value: Uint8Array): Uint8Array {
	const { length } = value;
	if (length > smallBytesMax) return new Uint8Array(value);

	if (usedBytes + length > block.byteLength) {
		block = new ArrayBuffer(blockBytes);
		usedBytes = 0;
	}

	const copy = new Uint8Array(block, usedBytes, length);
	copy.set(value);
	usedBytes += length;
	return copy;
}
