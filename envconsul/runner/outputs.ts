import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Config } from "../config/config.ts";
import { writeCache } from "../files/cache.ts";
import { writeEmptyRecord } from "../files/empty-record.ts";
import type { VariablesFile } from "../files/variables-file.ts";
import { sameVariables, type Variables } from "../variables/environment.ts";
import { formatVariables } from "../variables/format.ts";
import { type DesiredVariables, isCached } from "./desired-variables.ts";

/** A change of the file whose `-on-change` command has not succeeded yet. */
export interface PendingChange {
	/** Writes the new content, and marks the file as pending. */
	write(): Promise<void>;
	/** Called after the command has succeeded. Removes the file's pending marker, and writes the cache. */
	commit(): Promise<void>;
	/**
	 * Restores the file from before the change, and returns its content. If there was no different one, it returns
	 * undefined and the new file stays, because a program may need it to start at all.
	 */
	rollBack(): Promise<Buffer | undefined>;
}

/**
 * Writes the variables file and the cache. Errors: `VARIABLE_NOT_WRITABLE`, `FILE_NOT_WRITTEN`. A failure to write the
 * cache only logs a warning.
 */
export class Outputs {
	readonly #logger: Logger;
	readonly #print: (bytes: Uint8Array) => void;
	#file: VariablesFile | undefined;
	// The content that was last written to the file.
	#lastWritten: { readonly path: string; readonly content: Uint8Array } | undefined;
	// The variables that were last written to the cache.
	#lastCached: { readonly path: string; readonly variables: Variables } | undefined;

	constructor(logger: Logger, print: (bytes: Uint8Array) => void) {
		this.#logger = logger;
		this.#print = print;
	}

	/** Writes the file and the cache, each only if its content has changed since it was last written. */
	async write(desired: DesiredVariables, config: Config): Promise<void> {
		await this.#writeFile(desired, config, { isPending: false });
		await this.#commit(desired, config);
	}

	/**
	 * Remembers the current file, and prepares a change that the `-on-change` command has to apply. The cache is written
	 * only on commit, so that it never holds a value that made the command fail.
	 */
	async beginChange(desired: DesiredVariables, config: Config): Promise<PendingChange> {
		const file = await this.#openFile(config);
		const previous = file?.read();

		return {
			write: () => this.#writeFile(desired, config, { isPending: true }),
			commit: async () => {
				await file?.mark.clear();
				await this.#commit(desired, config);
			},
			rollBack: async () => {
				if (file === undefined || previous === undefined) return undefined;
				if (this.#lastWritten !== undefined && previous.equals(this.#lastWritten.content)) return undefined;

				this.#lastWritten = undefined;
				await file.write(previous);
				this.#logger.warn(`restored the previous ${file.path}`);
				return previous;
			},
		};
	}

	/**
	 * Returns the record that counts a command's attempts with these variables, and the path of the marker file that
	 * stores it. The marker is kept next to the variables file, so the result is undefined if that is not a regular file.
	 */
	async openAttemptRecord(command: string, { forFile }: DesiredVariables, config: Config) {
		const file = await this.#openFile(config);
		if (file === undefined || config.file === undefined || file.isStream()) return undefined;

		const record = file.mark.recordFor([command, formatVariables(forFile, config.file.format)]);
		return { record, path: file.mark.path };
	}

	/**
	 * Compares the file that an earlier run left behind with the desired content. The file also counts as `outdated` if
	 * it is still marked as pending, because its command never succeeded. If no file is configured, the result is
	 * `current`.
	 */
	async compare({ forFile }: DesiredVariables, config: Config): Promise<"missing" | "outdated" | "current"> {
		const file = await this.#openFile(config);
		if (file === undefined || config.file === undefined) return "current";

		const content = file.read();
		if (content === undefined) return "missing";

		const isCurrent = content.equals(formatVariables(forFile, config.file.format)) && !file.mark.exists();
		return isCurrent ? "current" : "outdated";
	}

	/** Returns the variables file, or undefined if the variables are printed or not written at all. */
	async #openFile({ file }: Config): Promise<VariablesFile | undefined> {
		if (file === undefined || file.path === "-") return undefined;

		// Load the module lazily, so that disco-env starts faster when there is no file.
		const { VariablesFile } = await import("../files/variables-file.ts");
		if (this.#file?.path !== file.path) this.#file = new VariablesFile(file.path, this.#logger);
		return this.#file;
	}

	async #writeFile(
		{ forFile }: DesiredVariables,
		config: Config,
		{ isPending }: { readonly isPending: boolean },
	): Promise<void> {
		if (config.file === undefined) return;
		const { path, format } = config.file;

		const content = formatVariables(forFile, format);
		if (this.#lastWritten?.path === path && Buffer.compare(this.#lastWritten.content, content) === 0) return;

		const file = await this.#openFile(config);
		if (file === undefined) this.#print(content);
		else {
			await file.write(content, isPending);
			this.#logger.info(`wrote ${path}`, { variables: forFile.size });
		}
		this.#lastWritten = { path, content };
	}

	/** Saves the data for the next start, once the file's content is final. Fallback values are not saved. */
	async #commit(desired: DesiredVariables, config: Config): Promise<void> {
		if (desired.forCache === undefined) return;

		const file = await this.#openFile(config);
		if (file !== undefined && !file.isStream()) await this.#recordEmptySources(file.path, desired);
		await this.#writeCache(desired, config);
	}

	async #recordEmptySources(path: string, { emptySources = [] }: DesiredVariables): Promise<void> {
		try {
			await writeEmptyRecord(path, emptySources);
		} catch (error) {
			this.#logger.warn(
				`failed to record which sources of ${path} are empty: ${errorMessage(error)}; use -optional-prefix for them`,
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
			await this.#recordEmptySources(path, desired);
		} catch (error) {
			this.#logger.warn(`cache ${path} cannot be written: ${errorMessage(error)}`);
		}
	}
}
