import { Writer } from "../../../lib/msgpack/index.ts";

/** All calls of `encodeMessage` share this writer, which is safe because they are never nested. */
const sharedWriter = new Writer(1024);

/** Returns the bytes that `write` produces: a header and the value that follows it. Rethrows any error of `write`. */
export function encodeMessage(write: (writer: Writer) => void): Uint8Array {
	try {
		write(sharedWriter);
	} catch (error) {
		// Discard the partial output, so that it does not end up in the next message.
		sharedWriter.finish();
		throw error;
	}
	return sharedWriter.finish();
}
