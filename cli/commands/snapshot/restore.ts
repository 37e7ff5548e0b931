import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Client } from "../../../client/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { encodeTar } from "../../../lib/formats/tar.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { showElapsedTime } from "../../../lib/terminal/progress.ts";
import { shellWord } from "../../../lib/text/shell.ts";
import { isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { formatRestoreWarnings } from "./left-out.ts";
import { readSnapshot } from "./read-snapshot.ts";
import { saveState } from "./save-state.ts";

export const snapshotRestore = simpleCommand({
	usage: "[options] FILE",
	about:
		"Replace the entire state of the datacenter with a disco or Consul snapshot. Only living agents keep their services and checks. The command first saves the current state to a file, so that you can undo the restore. In a secure cluster, the admitted agents and the join tokens are not affected.",
	examples: ["disco snapshot restore backup.snap", "disco snapshot restore -dry-run from-consul.snap"],
	flags: {
		"dry-run": { kind: "bool", usage: "Only check the file, and print what would be left out or would not work" },
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const [file = ""] = rest;
		const packed = await readFile(file).catch((error: unknown) => {
			throw new DiscoError("FILE_UNREADABLE", `snapshot ${file} cannot be read: ${describeFileError(error)}`);
		});

		const { state, files } = await readSnapshot(file);
		io.stderr(formatRestoreWarnings(state));
		if (values["dry-run"] === true) {
			io.stdout(`${file} can be restored.\n`);
			return 0;
		}

		const content = files.has("identity.json") ? await packWithoutSecrets(files) : packed;

		// Restoring a large state can take a long time, so show the elapsed time and disable the request's timeout.
		const elapsedDisplay = showElapsedTime(`restoring ${content.length} bytes`);
		const revivedTokenCount = await withClient(values, io, async (client) => {
			const tokensBefore = await readAccessorIds(client);
			if (!isCompatible(io)) io.stderr(await saveCurrentState(client, file));
			await client.snapshot.restore(content, { timeoutMs: 0 });

			// A token that exists only after the restore had been deleted since the snapshot, so the user must be warned.
			const tokensAfter = await readAccessorIds(client);
			if (tokensBefore === undefined || tokensAfter === undefined) return 0;
			return tokensAfter.filter((id) => !tokensBefore.includes(id)).length;
		}).finally(elapsedDisplay.end);

		io.stdout(`Restored: ${file}\n`);
		if (revivedTokenCount > 0) {
			const summary =
				revivedTokenCount === 1
					? "1 token that was deleted after the snapshot is"
					: `${revivedTokenCount} tokens that were deleted after the snapshot are`;
			io.stderr(`${summary} valid again. Run disco acl token list to review your tokens\n`);
		}
		return 0;
	},
});

/** Returns the snapshot of a backup archive. Its keys and its token must not travel to the agent. */
export function packWithoutSecrets(files: ReadonlyMap<string, Uint8Array>): Promise<Buffer> {
	const kept = [...files].filter(([name]) => name !== "identity.json" && name !== "profile.json");
	const entries = kept.map(([name, content]) => ({ name, pieces: [content] }));
	return promisify(gzip)(Buffer.concat([...encodeTar(entries, Date.now())]));
}

/**
 * Saves the state that is about to be replaced, next to the snapshot or else in the temporary directory. Returns a
 * message that says where it was saved, or why that failed. It never throws, because a restore must work even if
 * neither directory is writable or the datacenter has lost its state.
 */
async function saveCurrentState(client: Client, file: string): Promise<string> {
	const time = new Date().toISOString().replaceAll(/[:.]/g, "-");
	let reason = "";
	for (const dir of [dirname(file), tmpdir()]) {
		const path = join(dir, `before-restore-${time}.snap`);
		try {
			await saveState(client, path);
			return `Saved the current state to ${path}. To undo the restore: disco snapshot restore ${shellWord(path)}\n`;
		} catch (error) {
			reason = errorMessage(error);
		}
	}

	return `Failed to save the current state before restoring: ${reason}\n`;
}

/**
 * Returns the accessor IDs of all tokens, or undefined if ACLs are disabled or the caller is not allowed to list
 * tokens.
 */
async function readAccessorIds(client: Client): Promise<readonly string[] | undefined> {
	try {
		return (await client.acl.tokens()).value.map(({ AccessorID }) => AccessorID);
	} catch {
		return undefined;
	}
}
