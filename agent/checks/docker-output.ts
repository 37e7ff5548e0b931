/**
 * Size of the header before each frame of a multiplexed stream: one byte for the stream (1 is stdout, 2 is stderr),
 * three zero bytes, and four bytes for the frame's size (big endian).
 */
const headerBytes = 8;

/**
 * Decodes the output stream of a command in a container (the "attach" stream format of Docker's Engine API). Like
 * Consul, it passes only standard output to `write`.
 */
export function createExecOutputDecoder(write: (chunk: Buffer) => void): { write(chunk: Buffer): void } {
	let header = Buffer.alloc(0);
	let remainingBytes = 0;
	let isStdout = false;

	return {
		write(chunk) {
			let rest = chunk;
			while (rest.length > 0) {
				// Between frames, collect the next header, which may be split across chunks.
				if (remainingBytes === 0) {
					const missingBytes = headerBytes - header.length;
					header = Buffer.concat([header, rest.subarray(0, missingBytes)]);
					rest = rest.subarray(missingBytes);
					if (header.length < headerBytes) return;

					isStdout = header[0] === 1;
					remainingBytes = header.readUInt32BE(4);
					header = Buffer.alloc(0);
					continue;
				}

				const piece = rest.subarray(0, remainingBytes);
				if (isStdout) write(piece);
				remainingBytes -= piece.length;
				rest = rest.subarray(piece.length);
			}
		},
	};
}
