import { explainForeignFiles } from "../../lib/apply/foreign-files.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Config } from "../config/config.ts";
import { writeCache } from "../files/cache.ts";
import { writeEmptyRecord } from "../files/empty-record.ts";
import { sameVariables, type Variables } from "../variables/environment.ts";
import { formatVariables } from "../variables/format.ts";
import { type DesiredVariables, isCached } from "./desired-variables.ts";
import type { Revision } from "./revision.ts";
import type { OpenFile, Surroundings } from "./system.ts";

/** Somebody else has changed or deleted the file. Unless it may be written again, `problem` says why not. */
interface ForeignChange {
	readonly problem: string | undefined;
}

/**
 * Writes the variables file and the cache. Errors: `VARIABLE_NOT_WRITABLE`, `FILE_NOT_WRITTEN`. A failure to write the
 * cache only logs a warning.
 */
export class Outputs {
	readonly #surroundings: Pick<Surroundings, "system" | "print">;
	readonly #logger: Logger;
	readonly #isFresh: () => boolean;
	#opened: { readonly file: OpenFile; readonly acceptEdits: () => Promise<void> } | undefined;
	// The content that was last written to the file.
	#lastWritten: { readonly path: string; readonly content: Uint8Array } | undefined;
	// The variables that were last written to the cache.
	#lastCached: { readonly path: string; readonly variables: Variables } | undefined;
	#foreign: ForeignChange | undefined;

	/** `isFresh` returns whether the sources currently confirm the variables. */
	constructor(surroundings: Pick<Surroundings, "system" | "print" | "logger">, isFresh: () => boolean) {
		this.#surroundings = surroundings;
		this.#logger = surroundings.logger;
		this.#isFresh = isFresh;
	}

	/** What the last comparison has found, until the file is written again. */
	get foreign(): ForeignChange | undefined {
		return this.#foreign;
	}

	/** Returns the variables file, or undefined if the variables are printed or not written at all. */
	fileOf({ file: wanted }: Config): OpenFile | undefined {
		if (wanted === undefined || wanted.path === "-") return undefined;
		if (this.#opened?.file.path === wanted.path) return this.#opened.file;

		const file = this.#surroundings.system.openFile(wanted.path, this.#logger);
		this.#opened = { file, acceptEdits: file.written.allowEditsByCommand(() => [file.path]) };
		return file;
	}

	/** Writes the file, unless it has this content. With `isPending`, a marker records that a command has to follow. */
	async write(revision: Revision, { isPending = false } = {}): Promise<void> {
		const { config } = revision;
		const content = contentOf(revision);
		if (config.file === undefined || content === undefined) return;

		const { path } = config.file;
		const file = this.fileOf(config);
		const isForeign = !config.compat && (await file?.written.look(path))?.isForeign === true;
		const isWritten = this.#lastWritten?.path === path && Buffer.compare(this.#lastWritten.content, content) === 0;
		const isRestored = isForeign && (this.#isFresh() || this.needsRewrite);
		if (isWritten && isForeign && !isRestored) return;

		if (isForeign) await file?.written.keepForeign(path);
		if (!isWritten || isForeign) {
			if (file === undefined) this.#surroundings.print(content);
			else await file.write(content, isPending);
			if (file !== undefined) this.#logger.info(`wrote ${path}`, { variables: revision.forFile.size });
		}
		this.#lastWritten = { path, content };
		this.#foreign = undefined;
	}

	get needsRewrite(): boolean {
		return this.#foreign !== undefined && this.#foreign.problem === undefined;
	}

	/** Looks whether somebody else has changed or deleted the file. Returns whether it was replaced and put back. */
	async compare(): Promise<boolean> {
		const file = this.#opened?.file;
		// The failed attempts of a rewrite that is still due would look like another program that keeps changing the file.
		if (file === undefined || this.needsRewrite) return false;

		const { foreign, mayRewrite, wasReplaced = false } = await file.written.compare([file.path]);
		const waiting = `${file.path} was changed or deleted by somebody else; it is written again once the sources can be read`;
		const obstacle = this.#isFresh() ? undefined : waiting;
		const problem = mayRewrite ? obstacle : explainForeignFiles(foreign);

		if (foreign.length > 0 && problem !== undefined && problem !== this.#foreign?.problem) this.#logger.warn(problem);
		this.#foreign = foreign.length === 0 ? undefined : { problem };
		return wasReplaced;
	}

	/** Called after the `-on-change` command, which may edit or move its own file. */
	async acceptEdits(): Promise<void> {
		await this.#opened?.acceptEdits();
	}

	/** Returns the marker that counts a command's attempts with this revision. Only a regular file has one. */
	attemptRecord(command: string, revision: Revision) {
		try {
			const [file, content] = [this.fileOf(revision.config), contentOf(revision)];
			if (file === undefined || content === undefined || file.isStream()) return undefined;
			return { ...file.mark.recordFor([command, content]), path: file.mark.path };
		} catch {
			// The write that follows fails in the same way, and reports it.
			return undefined;
		}
	}

	/** Saves the data for the next start. Fallback values are saved only to undo a change of the cache. */
	async commit(revision: Revision): Promise<void> {
		const { config, forCache, fromCache } = revision;
		const file = this.fileOf(config);
		if (forCache !== undefined && file?.isStream() === false) await this.#recordEmptySources(file, revision);

		const restored = this.#lastCached === undefined ? undefined : fromCache;
		await this.#writeCache({ ...revision, forCache: forCache ?? restored }, config);
	}

	async #recordEmptySources(
		file: Pick<OpenFile, "path" | "recordEmptySources">,
		{ emptySources = [] }: DesiredVariables,
	): Promise<void> {
		try {
			await file.recordEmptySources(emptySources);
		} catch (error) {
			this.#logger.warn(
				`failed to record which sources of ${file.path} are empty: ${errorMessage(error)}; use -optional-prefix for them`,
			);
		}
	}

	async #writeCache(desired: DesiredVariables, config: Config): Promise<void> {
		const variables = desired.forCache;
		const path = config.cachePath;
		if (path === undefined || variables === undefined) return;
		if (this.#lastCached?.path === path && sameVariables(this.#lastCached.variables, variables)) return;

		const sourceIds = config.sources.filter((source) => isCached(source, config)).map(({ id }) => id);
		try {
			await writeCache(path, sourceIds, variables);
			this.#lastCached = { path, variables };
			await this.#recordEmptySources({ path, recordEmptySources: (ids) => writeEmptyRecord(path, ids) }, desired);
		} catch (error) {
			this.#logger.warn(`cache ${path} cannot be written: ${errorMessage(error)}`);
		}
	}
}

/** Returns undefined without `-file`. Error: `VARIABLE_NOT_WRITABLE`. */
export function contentOf({ config, text, forFile }: Revision): Uint8Array | undefined {
	return config.file && (text ?? formatVariables(forFile, config.file.format));
}
