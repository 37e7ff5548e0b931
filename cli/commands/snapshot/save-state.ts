import { open, rename, unlink } from "node:fs/promises";
import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { createProgress } from "../../../lib/terminal/progress.ts";
import { readSnapshot } from "./read-snapshot.ts";
import { isDiscoState } from "./state-records.ts";

/** Describes a snapshot that was saved. */
interface SavedState {
	/** The last index that the snapshot includes. */
	readonly index: number;
	/**
	 * The kinds and counts of the records that were left out because Consul has no equivalent. Undefined if nothing was
	 * left out.
	 */
	readonly leftOut: string | undefined;
}

/**
 * Writes the state of the datacenter to a file that only its owner can read. An existing file is replaced only after
 * the new one is complete and verified, because a broken backup is worse than an old one. Fails with `FILE_UNWRITABLE`
 * or `AGENT_OUTDATED`.
 */
export async function saveState(
	client: Client,
	file: string,
	{ stale = false, format }: { readonly stale?: boolean; readonly format?: "consul" | undefined } = {},
): Promise<SavedState> {
	const temporaryFile = `${file}.unfinished.${process.pid}`;
	const response = await client.snapshot.save({ stale, format });

	try {
		const handle = await open(temporaryFile, "w", 0o600).catch((error: unknown) => {
			response.cancel();
			throw new DiscoError("FILE_UNWRITABLE", `${file} cannot be written: ${describeFileError(error)}`);
		});

		try {
			const progress = createProgress("bytes saved");
			for await (const chunk of response.body) {
				await handle.writeFile(chunk);
				progress.add(chunk.length);
			}
			progress.end();
			await handle.sync();
		} finally {
			await handle.close();
		}

		const { meta, state } = await readSnapshot(temporaryFile);
		// An older agent ignores the requested format and sends a disco snapshot.
		if (format === "consul" && isDiscoState(state))
			throw new DiscoError("AGENT_OUTDATED", "the agent cannot write snapshots for Consul; upgrade it first");

		await rename(temporaryFile, file);
		const leftOut = response.headers["x-disco-left-out"];
		return { index: meta.Index, leftOut: typeof leftOut === "string" ? leftOut : undefined };
	} finally {
		await unlink(temporaryFile).catch(() => undefined);
	}
}
