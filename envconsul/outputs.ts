import { errorMessage } from "../lib/errors.ts";
import type { Logger } from "../lib/log/index.ts";
import { writeCache } from "./cache.ts";
import type { Config } from "./config.ts";
import { sameVariables, type Variables } from "./environment.ts";
import { formatVariables } from "./format.ts";
import type { VariablesFile } from "./variables-file.ts";
import { isCached, type Wanted } from "./wanted.ts";

/** A written file whose command has not succeeded yet. */
interface Trial {
	commit(): Promise<void>;
	/** Restores the previous file. Without one the new file stays, because a program may need it to start at all. */
	rollBack(): Promise<void>;
}

/** Writes the file and the cache. Errors: `VARIABLE_NOT_WRITABLE`, `FILE_NOT_WRITTEN`. A cache that cannot be written only causes a warning. */
export class Outputs {
	readonly #logger: Logger;
	readonly #print: (bytes: Uint8Array) => void;
	#file: VariablesFile | undefined;
	#written: { readonly path: string; readonly content: Uint8Array } | undefined;
	#cached: { readonly path: string; readonly variables: Variables } | undefined;

	constructor(logger: Logger, print: (bytes: Uint8Array) => void) {
		this.#logger = logger;
		this.#print = print;
	}

	/** Writes both, if their content has changed since it was last written. */
	async write(wanted: Wanted, config: Config): Promise<void> {
		await this.#writeFile(wanted, config, false);
		await this.#writeCache(wanted, config);
	}

	/** Writes the file. The cache follows at the commit, so that it never has a value with which the command has failed. */
	async writeOnTrial(wanted: Wanted, config: Config): Promise<Trial> {
		const file = await this.#open(config);
		const previous = file?.read();
		await this.#writeFile(wanted, config, true);

		return {
			commit: async () => {
				await file?.mark.clear();
				await this.#writeCache(wanted, config);
			},
			rollBack: async () => {
				if (file === undefined || previous === undefined) return;
				this.#written = undefined;
				await file.write(previous);
				this.#logger.warn(`restored the previous ${file.path}`);
			},
		};
	}

	/** Returns where the attempts of a command with these variables are stored; undefined without a plain file. */
	async attemptsFor(command: string, { given }: Wanted, config: Config) {
		const file = await this.#open(config);
		if (file === undefined || config.file === undefined || file.isStream()) return undefined;

		const record = file.mark.recordFor([command, formatVariables(given, config.file.format)]);
		return { record, path: file.mark.path };
	}

	/** Compares the file that an earlier run has left with the wanted one. It is also outdated if its command has not succeeded. */
	async compare({ given }: Wanted, config: Config): Promise<"missing" | "outdated" | "current"> {
		const file = await this.#open(config);
		if (file === undefined || config.file === undefined) return "current";

		const content = file.read();
		if (content === undefined) return "missing";
		return content.equals(formatVariables(given, config.file.format)) && !file.mark.exists() ? "current" : "outdated";
	}

	async #open({ file }: Config): Promise<VariablesFile | undefined> {
		if (file === undefined || file.path === "-") return undefined;

		// The module is loaded only when it is needed, so that programs without a file start faster.
		const { VariablesFile } = await import("./variables-file.ts");
		if (this.#file?.path !== file.path) this.#file = new VariablesFile(file.path, this.#logger);
		return this.#file;
	}

	async #writeFile({ given }: Wanted, config: Config, isPending: boolean): Promise<void> {
		if (config.file === undefined) return;
		const { path, format } = config.file;

		const content = formatVariables(given, format);
		if (this.#written?.path === path && Buffer.compare(this.#written.content, content) === 0) return;

		const file = await this.#open(config);
		if (file === undefined) this.#print(content);
		else {
			await file.write(content, isPending);
			this.#logger.info(`wrote ${path}`, { variables: given.size });
		}
		this.#written = { path, content };
	}

	async #writeCache({ sources: variables }: Wanted, config: Config): Promise<void> {
		const path = config.cachePath;
		if (path === undefined || variables === undefined) return;
		if (this.#cached?.path === path && sameVariables(this.#cached.variables, variables)) return;

		const sourceIds = config.sources.filter((source) => isCached(source, config)).map(({ id }) => id);
		try {
			await writeCache(path, sourceIds, variables);
			this.#cached = { path, variables };
		} catch (error) {
			this.#logger.warn(`cache ${path} cannot be written: ${errorMessage(error)}`);
		}
	}
}
