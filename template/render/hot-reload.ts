import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { watch } from "chokidar";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import type { Template } from "../runner/index.ts";
import { isPartial } from "./partials.ts";
import type { Replaceable } from "./replaceable.ts";

/** A file that has not changed for this long is assumed to be completely written. */
const stableMs = 150;

/** Matches a template text with an empty source. The text is the source and its partials, separated by NULs. */
const emptySourcePattern = /^(?:\0|$)/;

export interface SourceWatch {
	/** Rereads all sources. Use it for changes that trigger no event, such as replacing a symlink to their directory. */
	reloadAll(): void;
	close(): Promise<void>;
}

/**
 * Reloads a template when its source or one of its partials is written (for Handlebars, also any `.hbs` file in the
 * same directory).
 *
 * If the new text is empty or has a syntax error, the problem is logged and the old template stays active. The old
 * template also stays active if its file is removed. A valid template that renders a bad file is not detected here, but
 * by the template's limits and check command.
 */
export function watchSources(
	templates: readonly Replaceable[],
	load: (template: TemplateConfig) => Promise<Template>,
	onReloaded: () => void,
	log: Logger,
): SourceWatch {
	const watcher = watch([...new Set(templates.flatMap(listWatchedPaths))], {
		ignoreInitial: true,
		depth: 0,
		awaitWriteFinish: { stabilityThreshold: stableMs, pollInterval: 30 },
	});

	async function reload(entry: Replaceable, isStartupCheck = false): Promise<void> {
		const name = entry.current().name;

		try {
			const template = await load(entry.config);
			const isSame = template.text === entry.current().text;
			// A Go template's text includes its partials, so equal texts mean that nothing has changed. That is not true for
			// Handlebars.
			if (isSame && entry.config.engine === "go") return;
			if (emptySourcePattern.test(template.text)) {
				log.warn(`${name} is empty; keeping the previous template`);
				return;
			}

			entry.replace(template);
			if (!(isStartupCheck && isSame)) log.info(`reloaded ${name}`);
			onReloaded();
		} catch (error) {
			// An empty text means that the template has never been loaded. The runner already reports that error, so do not
			// log it twice.
			if (isStartupCheck && entry.current().text === "") return;
			log.error(`${errorMessage(error)}; keeping the previous template`);
		}
	}

	// An edit between the first read and the start of the watcher triggers no event, so every source is read once more.
	let startupCheckTimer: NodeJS.Timeout | undefined;
	watcher.once("ready", () => {
		const stamps = templates.map(readStamp);
		startupCheckTimer = setTimeout(() => {
			// Skip sources that are still being written, because they trigger an event when they are complete.
			for (const [at, entry] of templates.entries())
				if (readStamp(entry) === stamps[at]) void reload(entry, /* isStartupCheck */ true);
		}, stableMs);
	});

	watcher.on("all", (event, path) => {
		if (event !== "add" && event !== "change") return;
		const changedPath = resolve(path);

		for (const entry of templates) {
			if (usesFile(entry.config, changedPath)) void reload(entry);
		}
	});

	watcher.on("error", (error) =>
		log.warn(`failed to watch template files: ${errorMessage(error)}; send SIGHUP to apply changes`),
	);

	return {
		reloadAll() {
			for (const entry of templates) void reload(entry);
		},
		close() {
			clearTimeout(startupCheckTimer);
			return watcher.close();
		},
	};
}

/** Returns the absolute paths to watch for a template: its source, and the directories that may contain partials. */
function listWatchedPaths({ config }: Replaceable): readonly string[] {
	const source = resolve(config.source ?? "");
	const partialDirs = config.partials.map((glob) => dirname(resolve(glob)));
	return config.engine === "handlebars" ? [source, dirname(source), ...partialDirs] : [source, ...partialDirs];
}

/** Returns whether an absolute path is the template's source or may be one of its partials. */
function usesFile(config: TemplateConfig, path: string): boolean {
	const source = resolve(config.source ?? "");
	const partialGlobs = config.partials.map((glob) => resolve(glob));

	const isHandlebarsSibling =
		config.engine === "handlebars" && path.endsWith(".hbs") && dirname(path) === dirname(source);
	const isConfiguredPartial = isPartial(partialGlobs, path);
	return path === source || isHandlebarsSibling || isConfiguredPartial;
}

/** Returns a stamp that changes whenever a template's source is written, or the error message if it cannot be read. */
function readStamp({ config }: Replaceable): string {
	try {
		const { mtimeMs, size } = statSync(config.source ?? "");
		return `${mtimeMs} ${size}`;
	} catch (error) {
		return errorMessage(error);
	}
}
