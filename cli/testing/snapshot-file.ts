import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";

/** Returns the smallest archive that counts as a snapshot. The default state is an empty one of disco. */
export function snapshotFile(index: number, state = Buffer.of(2, 0)): Buffer {
	const files = {
		"meta.json": Buffer.from(JSON.stringify({ Index: index })),
		"state.bin": state,
		SHA256SUMS: Buffer.from(`${createHash("sha256").update(state).digest("hex")}  state.bin\n`),
	};

	const entries = Object.entries(files).map(([name, content]) => {
		const entry = Buffer.alloc(512 * (1 + Math.ceil(content.length / 512)));
		entry.write(name);
		entry.write(content.length.toString(8).padStart(11, "0"), 124);
		content.copy(entry, 512);
		return entry;
	});
	return gzipSync(Buffer.concat(entries));
}
