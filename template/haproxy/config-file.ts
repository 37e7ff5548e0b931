import { readFile, stat, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { textOfBytes } from "../gotmpl/index.ts";
import { extractStructure, hasSections, parseSections } from "./section.ts";

/**
 * Tracks the structure of each file that HAProxy has loaded, so that HAProxy is reloaded when the structure changes,
 * but not when servers come and go.
 *
 * Before a file with a different structure is written, a marker file (`.NAME.reload`) is created next to it. The marker
 * is removed when the reload command has succeeded. If the program is killed in between, the marker remains, and the
 * next run executes the command.
 */
export interface ConfigFiles {
	/**
	 * Compares the structure of the new text with the structure that HAProxy has loaded. Call it before the file is
	 * written. The result `foreign` means that the text has no server lines that we manage. Set `writeMarker` if a reload
	 * command will follow.
	 */
	compare(destination: string, text: string, writeMarker: boolean): Promise<"foreign" | "same" | "other">;
	/**
	 * Records that the reload command for these files has succeeded. `previous` means that it ran after the previous
	 * versions of the files were restored.
	 */
	loaded(destinations: readonly string[], previous?: boolean): Promise<void>;
}

export function createConfigFiles(): ConfigFiles {
	const known = new Map<string, { loaded: string | undefined; written: string | undefined }>();

	async function loadState(destination: string) {
		const cached = known.get(destination);
		if (cached !== undefined) return cached;

		const hasMarker = await readFile(markerPath(destination)).then(
			() => true,
			() => false,
		);
		const text = hasMarker ? undefined : await readFile(destination).then(textOfBytes, () => undefined);

		const state = { loaded: text === undefined ? undefined : extractStructure(text), written: undefined };
		known.set(destination, state);
		return state;
	}

	return {
		async compare(destination, text, writeMarker) {
			if (!hasSections(text)) return "foreign";

			const state: { loaded: string | undefined; written: string | undefined } = await loadState(destination);
			const structure = extractStructure(text);
			if (structure === state.loaded) return "same";

			state.written = structure;
			if (writeMarker) await writeFileAtomic(markerPath(destination), "", { mode: 0o600 });
			return "other";
		},

		async loaded(destinations, previous = false) {
			for (const destination of destinations) {
				const state = known.get(destination);
				if (state?.written === undefined) continue;

				if (!previous) state.loaded = state.written;
				state.written = undefined;
				// If a crash brings the marker back, the only cost is one unnecessary reload.
				await unlink(markerPath(destination)).catch(() => undefined);
			}
		},
	};
}

/**
 * Returns whether the file contains these server lines, so that a reload would load them. Returns false while the
 * reload command is still running (its marker is newer than `commandMaxMs`), because another reload would only
 * interfere.
 */
export async function isFileReady(
	destination: string,
	lines: readonly string[],
	{ nowMs, commandMaxMs }: { readonly nowMs: number; readonly commandMaxMs: number },
): Promise<boolean> {
	const markedAtMs = await stat(markerPath(destination)).then(
		({ mtimeMs }) => mtimeMs,
		() => Number.NEGATIVE_INFINITY,
	);
	if (nowMs - markedAtMs < commandMaxMs) return false;

	const text = await readFile(destination).then(textOfBytes, () => "");
	const written = new Set(parseSections(text).map((section) => JSON.stringify(section)));
	return lines.flatMap(parseSections).every((section) => written.has(JSON.stringify(section)));
}

function markerPath(destination: string): string {
	return join(dirname(destination), `.${basename(destination)}.reload`);
}
