import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { kvBytes } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { readBytes } from "../../../lib/node/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";

export const kvEdit = simpleCommand({
	usage: "[options] KEY",
	about: `Edit a value in the editor set by VISUAL or EDITOR (default: vi). A key that does not exist is created. The value is written only if
no other client changed it in the meantime.`,
	examples: ["disco kv edit app/config", "EDITOR='code --wait' disco kv edit app/config"],
	flags: {
		datacenter: { kind: "string", usage: "Datacenter to use (default: the agent's own)", placeholder: "name" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one KEY");
		const [key = ""] = rest;
		const editor = io.env["VISUAL"] || io.env["EDITOR"] || "vi";

		return withClient(values, io, async (client) => {
			const current = (await client.kv.get(key)).value;
			const originalValue = current === undefined ? Buffer.alloc(0) : kvBytes(current);

			// Only this user can read the directory, because the value may be a secret.
			const dir = await mkdtemp(join(tmpdir(), "disco-edit-"));
			// Name the file after the key, because editors choose the syntax highlighting by file name.
			const file = join(dir, toFileName(key));

			// The temporary file may be deleted only if it contains no unsaved changes.
			let canDeleteFile = false;
			try {
				await writeFile(file, originalValue, { mode: 0o600 });
				await runEditor(editor, file);
				const editedValue = await readBytes(file);

				const isUnchanged = current !== undefined && editedValue.equals(originalValue);
				if (isUnchanged) {
					canDeleteFile = true;
					io.stdout(`Unchanged: ${key}\n`);
					return 0;
				}

				const isWritten = await client.kv.put(key, editedValue, {
					cas: current?.ModifyIndex ?? 0,
					...(current === undefined ? {} : { flags: current.Flags }),
					...(current?.Secret && { secret: true }),
				});
				if (!isWritten) throw new DiscoError("KV_CONFLICT", `another client changed ${key} in the meantime`);

				canDeleteFile = true;
				io.stdout(`Written: ${key}\n`);
				return 0;
			} catch (error) {
				// Keep the file if it has changes that could not be written, because the user may have put a lot of work into
				// them.
				if (!canDeleteFile) {
					const fileContent = await readBytes(file).catch(() => originalValue);
					canDeleteFile = fileContent.equals(originalValue);
				}
				if (!canDeleteFile) io.stderr(`Your changes are saved in ${file}\n`);
				throw error;
			} finally {
				if (canDeleteFile) await rm(dir, { recursive: true, force: true });
			}
		});
	},
});

/** Returns the last segment of a key, with characters that are unsafe in a file name replaced by underscores. */
function toFileName(key: string): string {
	const lastSegment = key.replace(/^.*\//, "");
	return lastSegment.replace(/[^\w.-]/g, "_") || "value";
}

/** The exit code of a shell that cannot find its command. */
const commandNotFound = 127;

/** Runs the editor through a shell, because VISUAL and EDITOR may contain options, as in `code --wait`. */
async function runEditor(editor: string, file: string): Promise<void> {
	const child = spawn("/bin/sh", ["-c", `${editor} "$1"`, "sh", file], { stdio: "inherit" });
	const [exitCode] = (await once(child, "exit")) as [number | null];

	if (exitCode === commandNotFound) {
		const advice = `set EDITOR, or use "disco kv get KEY >FILE" and "disco kv put KEY - <FILE" (in a container, with docker exec -i)`;
		throw new DiscoError("EDITOR_FAILED", `the editor (${editor}) is not installed; ${advice}`);
	}
	if (exitCode !== 0)
		throw new DiscoError(
			"EDITOR_FAILED",
			`the editor (${editor}) exited with ${exitCode ?? "a signal"}; nothing was written`,
		);
}
