import { readFile, stat, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { bytesToText } from "../gotmpl/index.ts";
import { extractStructure, hasSections, parseSections } from "./section.ts";

/**
 * How the structure of a new text compares with the file that HAProxy has loaded:
 *
 * - `foreign`: the text has no server lines that we manage, so it is not compared.
 * - `same`: at most our server lines differ, so no reload is needed.
 * - `other`: the structure differs, so HAProxy must be reloaded.
 */
type StructureComparison = "foreign" | "same" | "other";

/** The structure that HAProxy has loaded from a file, and a different one that was written since, if any. */
interface FileState {
	loaded: string | undefined;
	written: string | undefined;
}

/**
 * Tracks the structure of each file that HAProxy has loaded, so that HAProxy is reloaded when the structure changes,
 * but not when servers come and go. The structure is everything in the file except the server lines that we manage.
 *
 * Before a file with a different structure is written, a marker file (`.NAME.reload`) is created next to it. The marker
 * is removed when the reload command has succeeded. If the program is killed in between, the marker remains, and the
 * next run executes the command.
 */
export interface ConfigFiles {
	/**
	 * Compares the structure of the new text with the structure that HAProxy has loaded. Call it before the file is
	 * written. Set `writeMarker` if a reload command will follow.
	 */
	compare(destination: string, text: string, writeMarker: boolean): Promise<StructureComparison>;
	/**
	 * Records that the reload command for these files has succeeded. Set `wasRolledBack` if the previous versions of the
	 * files were restored before the command ran, so that HAProxy still has the old structure.
	 */
	loaded(destinations: readonly string[], wasRolledBack?: boolean): Promise<void>;
}

export function createConfigFiles(): ConfigFiles {
	const states = new Map<string, FileState>();

	async function loadState(destination: string) {
		const cached = states.get(destination);
		if (cached !== undefined) return cached;

		// A marker means that HAProxy may never have loaded the file on disk, so its loaded structure is unknown.
		const hasMarker = await readFile(markerPath(destination)).then(
			() => true,
			() => false,
		);
		const text = hasMarker ? undefined : await readFile(destination).then(bytesToText, () => undefined);

		const state = { loaded: text === undefined ? undefined : extractStructure(text), written: undefined };
		states.set(destination, state);
		return state;
	}

	return {
		async compare(destination, text, writeMarker) {
			if (!hasSections(text)) return "foreign";

			const state: FileState = await loadState(destination);
			const structure = extractStructure(text);
			if (structure === state.loaded) return "same";

			state.written = structure;
			if (writeMarker) await writeFileAtomic(markerPath(destination), "", { mode: 0o600 });
			return "other";
		},

		async loaded(destinations, wasRolledBack = false) {
			for (const destination of destinations) {
				const state = states.get(destination);
				if (state?.written === undefined) continue;

				if (!wasRolledBack) state.loaded = state.written;
				state.written = undefined;
				// The removal is not synced to disk. If a crash brings the marker back, the only cost is one unnecessary
				// reload.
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

	const text = await readFile(destination).then(bytesToText, () => "");
	const written = new Set(parseSections(text).map((section) => JSON.stringify(section)));
	return lines.flatMap(parseSections).every((section) => written.has(JSON.stringify(section)));
}

function markerPath(destination: string): string {
	return join(dirname(destination), `.${basename(destination)}.reload`);
}
