import type { Clock } from "../env/index.ts";
import { DiscoError } from "../errors.ts";
import { oneLine } from "../text/invisible.ts";
import { limitMessage } from "../text/limit-message.ts";

export const logLevels = ["trace", "debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];

/**
 * - `text`: lines in Consul's format.
 * - `json`: objects in Consul's format, with `@level`, `@message`, `@module` and `@timestamp`.
 * - `ecs`: objects with the field names of the Elastic Common Schema, plus `level` for Loki, so that both systems can
 *   read them without parsing rules.
 */
export const logFormats = ["text", "json", "ecs"] as const;
export type LogFormat = (typeof logFormats)[number];

/**
 * Per-module overrides of the general log level. A name also covers its submodules: `agent.raft` applies to
 * `agent.raft.log`.
 */
export type ModuleLevels = ReadonlyMap<string, LogLevel>;

export type Fields = Readonly<Record<string, string | number | boolean | undefined>>;

/** Writes log lines. Never log a token, a gossip key or a KV value, because other people read the log. */
export interface Logger {
	trace(message: string, fields?: Fields): void;
	debug(message: string, fields?: Fields): void;
	info(message: string, fields?: Fields): void;
	warn(message: string, fields?: Fields): void;
	error(message: string, fields?: Fields): void;
	/** Returns a logger whose lines carry the given module name, such as `agent.http`. */
	named(module: string): Logger;
	/**
	 * Subscribes to the log: `write` receives every line of at least `options.level`, regardless of the configured level.
	 * This covers all loggers that descend from the same `createLogger` call. Returns a function that unsubscribes, and
	 * that is safe to call several times. Absent on loggers that write no lines.
	 */
	tap?(options: LineOptions, write: (line: string) => void): () => void;
	/**
	 * Returns whether lines of `level` currently go anywhere (to the log or to a tap), so that callers can skip building
	 * expensive messages. Absent on loggers that write no lines.
	 */
	isLevelEnabled?(level: LogLevel): boolean;
	/**
	 * Sets the level of all loggers that descend from the same `createLogger` call, with optional overrides for
	 * individual modules.
	 */
	setLevel(level: LogLevel, moduleLevels?: ModuleLevels): void;
	/** Returns the current levels. Absent on loggers that write no lines. */
	levels?(): { readonly level: LogLevel; readonly moduleLevels: ModuleLevels };
}

/** Selects log lines by level, and sets their format. */
export interface LineOptions {
	readonly level: LogLevel;
	/** Write each line as a JSON object. */
	readonly json: boolean;
}

/** Parses a log level, ignoring case; `warning` and `err` are also accepted. Returns undefined for anything else. */
export function parseLogLevel(text: string): LogLevel | undefined {
	const lower = text.toLowerCase();
	if (lower === "warning") return "warn";
	if (lower === "err") return "error";
	return logLevels.find((level) => level === lower);
}

/**
 * Parses a log format, ignoring case. Fails with `LOG_FORMAT_UNKNOWN`, whose message begins with the name in `option`.
 */
export function parseLogFormat(text: string, option: string): LogFormat {
	const format = logFormats.find((each) => each === text.trim().toLowerCase());
	if (format !== undefined) return format;
	throw new DiscoError("LOG_FORMAT_UNKNOWN", `${option}: "${text}" is not one of ${logFormats.join(", ")}`);
}

/** Returns a module's name as it appears in log lines. The `agent.` prefix is optional in the input. */
export function moduleName(input: string): string {
	const name = input.trim().toLowerCase();
	return name === "agent" || name.startsWith("agent.") ? name : `agent.${name}`;
}

/** Creates a logger. `write` receives each line with its newline. */
export function createLogger(options: {
	readonly level: LogLevel;
	readonly moduleLevels?: ModuleLevels;
	readonly clock: Clock;
	readonly write: (line: string) => void;
	readonly module?: string;
	readonly format?: LogFormat;
}): Logger {
	const noLevels: ModuleLevels = new Map();
	let levels = { level: options.level, moduleLevels: options.moduleLevels ?? noLevels };
	const taps = new Set<LineOptions & { readonly write: (line: string) => void }>();

	const writeOrDrop = (line: string) => {
		try {
			options.write(line);
		} catch {
			// A closed terminal or a full disk must not fail the work that is being logged, and there is no other place to
			// report it.
		}
	};

	const isTapped = (rank: number) => {
		for (const tap of taps) if (rank >= logLevels.indexOf(tap.level)) return true;
		return false;
	};

	const createModuleLogger = (module: string): Logger => {
		// Cache this module's level until `setLevel` replaces `levels`. A rank is a level's index in `logLevels`.
		let cachedLevels: typeof levels | undefined;
		let lowestWrittenRank = 0;
		const isWritten = (rank: number) => {
			if (cachedLevels !== levels) {
				cachedLevels = levels;
				lowestWrittenRank = logLevels.indexOf(findModuleLevel(module, levels.moduleLevels) ?? levels.level);
			}
			return rank >= lowestWrittenRank;
		};

		const log = (level: LogLevel) => (message: string, fields?: Fields) => {
			const rank = logLevels.indexOf(level);
			const isEnabled = isWritten(rank);
			if (!isEnabled && !isTapped(rank)) return;

			const time = new Date(options.clock.nowMs()).toISOString();
			const [text, values] = [limitMessage(message), fields && limitFields(fields)];
			const formatLine = (format: LogFormat) => formatters[format](time, level, module, text, values);
			if (isEnabled) writeOrDrop(formatLine(options.format ?? "text"));
			for (const tap of taps)
				if (rank >= logLevels.indexOf(tap.level)) tap.write(formatLine(tap.json ? "json" : "text"));
		};

		return {
			trace: log("trace"),
			debug: log("debug"),
			info: log("info"),
			warn: log("warn"),
			error: log("error"),
			named: createModuleLogger,
			isLevelEnabled(level) {
				const rank = logLevels.indexOf(level);
				return isWritten(rank) || isTapped(rank);
			},
			tap(lineOptions, write) {
				const tap = { ...lineOptions, write };
				taps.add(tap);
				return () => void taps.delete(tap);
			},
			setLevel: (level, moduleLevels = noLevels) => {
				levels = { level, moduleLevels };
			},
			levels: () => levels,
		};
	};

	return createModuleLogger(options.module ?? "");
}

function limitFields(fields: Fields): Fields {
	return Object.fromEntries(
		Object.entries(fields).map(([key, value]) => [key, typeof value === "string" ? limitMessage(value) : value]),
	);
}

/**
 * Returns the override for a module, or else for its closest parent: `agent.raft.log`, then `agent.raft`, then `agent`.
 */
function findModuleLevel(module: string, moduleLevels: ModuleLevels): LogLevel | undefined {
	if (moduleLevels.size === 0) return undefined;
	for (let name = module; name !== ""; name = name.slice(0, Math.max(0, name.lastIndexOf(".")))) {
		const level = moduleLevels.get(name);
		if (level !== undefined) return level;
	}
	return undefined;
}

export const silentLogger: Logger = {
	trace: () => {},
	debug: () => {},
	info: () => {},
	warn: () => {},
	error: () => {},
	named: () => silentLogger,
	setLevel: () => {},
};

const formatters = { text: formatTextLine, json: formatJsonLine, ecs: formatEcsLine } satisfies Record<
	LogFormat,
	typeof formatTextLine
>;

function formatTextLine(time: string, level: LogLevel, module: string, message: string, fields: Fields = {}): string {
	const pairs = Object.entries(fields)
		.filter(([, value]) => value !== undefined)
		.map(([key, value]) => `${key}=${quoteIfNeeded(String(value))}`);

	const label = `[${level.toUpperCase()}]`.padEnd(7);
	const text = [module === "" ? message : `${module}: ${message}`, pairs.join(" ")]
		.filter((part) => part !== "")
		.join(": ");
	return `${time} ${label} ${oneLine(text)}\n`;
}

function quoteIfNeeded(value: string): string {
	return value === "" || /[\s"=]/.test(value) ? JSON.stringify(value) : value;
}

function formatJsonLine(time: string, level: LogLevel, module: string, message: string, fields: Fields = {}): string {
	const record = { "@level": level, "@message": message, "@module": module, "@timestamp": time, ...fields };
	return `${JSON.stringify(record)}\n`;
}

function formatEcsLine(time: string, level: LogLevel, module: string, message: string, fields: Fields = {}): string {
	// Elasticsearch would reject a field whose values have different types, so all values are converted to strings.
	const labels = Object.entries(fields).flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]]));

	const record = {
		"@timestamp": time,
		"log.level": level,
		message,
		"ecs.version": "1.6.0",
		"log.logger": module,
		level,
		...(labels.length === 0 ? {} : { labels: Object.fromEntries(labels) }),
	};
	return `${JSON.stringify(record)}\n`;
}
