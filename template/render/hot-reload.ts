import { existsSync, readdirSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { watch } from "chokidar";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { isShortage } from "../../lib/process/shortage.ts";
import { describeCause } from "../../protocol/tools/refusals.ts";
import type { TemplateConfig } from "../config/index.ts";
import type { Template } from "../runner/index.ts";
import { isPartial } from "./partials.ts";
import type { Replaceable } from "./replaceable.ts";
import { logWithExcerpt } from "./source-excerpt.ts";

/** A file that has not changed for this long is assumed to be completely written. */
const stableMs = 150;
/**
 * How often the files are compared with those that were loaded. No event reports an edit of a mounted file from
 * outside, or anything in a directory that has been replaced.
 */
const pollMs = 1_000;

/** Matches a template text with an empty source. The text is the source and its partials, separated by NULs. */
const emptySourcePattern = /^(?:\0|$)/;

export interface SourceWatch {
	/** Rereads all sources immediately. */
	reloadAll(): void;
	/** Returns why the edit of a source has been refused, until that source has been loaded again. */
	refusal(): string | undefined;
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

	const loadedStamps = new Map(templates.map((entry) => [entry, readStamp(entry)]));
	const polledStamps = new Map(loadedStamps);
	const refusals = new Map<Replaceable, string>();

	async function reload(entry: Replaceable, isStartupCheck = false): Promise<void> {
		const name = entry.current().name;
		loadedStamps.set(entry, readStamp(entry));
		const refuse = (cause: string) =>
			refusals.set(
				entry,
				`it has refused the edit of ${name} (${cause}), and keeps the previous template; correct that file`,
			);

		try {
			const template = await load(entry.config);
			refusals.delete(entry);
			const isSame = template.text === entry.current().text;
			// A Go template's text includes its partials, so equal texts mean that nothing has changed. That is not true for
			// Handlebars.
			if (isSame && entry.config.engine === "go") return;
			if (emptySourcePattern.test(template.text)) {
				log.warn(`${name} is empty; keeping the previous template`);
				if (!isSame) refuse("it is empty");
				return;
			}

			entry.replace(template);
			if (!(isStartupCheck && isSame)) log.info(`reloaded ${name}`);
			onReloaded();
		} catch (error) {
			if (isShortage(error)) loadedStamps.delete(entry);
			// An empty text means that the template has never been loaded. The runner already reports that error, so do not
			// log it twice.
			if (isStartupCheck && entry.current().text === "") return;
			logWithExcerpt(log, error, `${errorMessage(error)}; keeping the previous template`);
			refuse(describeCause(error));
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

	const poll = setInterval(() => {
		for (const entry of templates) {
			// Files that have changed since the last look may still be incomplete.
			const stamp = readStamp(entry);
			const isStable = stamp !== undefined && stamp === polledStamps.get(entry);
			polledStamps.set(entry, stamp);
			if (isStable && stamp !== loadedStamps.get(entry)) void reload(entry);
		}
	}, pollMs);

	watcher.on("error", (error) =>
		log.warn(`failed to watch template files: ${errorMessage(error)}; changes take a few seconds to apply`),
	);

	return {
		reloadAll() {
			for (const entry of templates) void reload(entry);
		},
		refusal: () => refusals.values().next().value,
		close() {
			clearTimeout(startupCheckTimer);
			clearInterval(poll);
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

/**
 * Returns a stamp that changes whenever a template's source or one of its partials is written or replaced. It is
 * undefined while the source cannot be found, because the old template then stays active.
 */
function readStamp(entry: Replaceable): string | undefined {
	const [source = "", ...dirs] = listWatchedPaths(entry);
	try {
		const neighbours = dirs
			.filter((dir) => existsSync(dir))
			.flatMap((dir) => readdirSync(dir).map((name) => join(dir, name)));
		const partials = neighbours.filter((path) => usesFile(entry.config, path) && existsSync(path));
		const stamps = [source, ...partials].map((path) => {
			const { ino, ctimeMs, size } = statSync(path);
			return `${path} ${ino} ${ctimeMs} ${size}`;
		});
		return stamps.join("\n");
	} catch {
		return undefined;
	}
}
