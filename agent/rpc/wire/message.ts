import { Writer } from "../../../lib/msgpack/index.ts";

/** All calls of `encodeMessage` share this writer, which is safe because they are never nested. */
const shared = new Writer(1024);

/** Returns the bytes that `write` produces: a header and the value that follows it. Rethrows any error of `write`. */
export function message(write: (writer: Writer) => void): Uint8Array {
	try {
		write(shared);
	} catch (error) {
		shared.finish();
		throw error;
	}
	return shared.finish();
}
