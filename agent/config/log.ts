import { resolve } from "node:path";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import {
	type LogFormat,
	type LogLevel,
	logLevels,
	moduleName,
	parseLogFormat,
	parseLogLevel,
} from "../../lib/log/index.ts";
import type { Fragment } from "./keys.ts";
import type { LogFileConfig, RuntimeConfig } from "./runtime-config.ts";

/** By default, a new log file is started every day. */
const logAgeMsDefault = 24 * 3_600_000;

/** Returns the log settings from the `log_` and syslog keys. Fails with `CONFIG_INVALID`. */
export function logConfig(fragment: Fragment): RuntimeConfig["log"] {
	const level = parseLevel("log_level", fragment.log_level || "info");
	const moduleLevels = Object.entries(fragment.log_levels ?? {}).map(
		([name, text]) => [moduleName(name), parseLevel(`log_levels.${name}`, text)] as const,
	);

	const { syslog_facility: facility = "LOCAL0" } = fragment;
	if (!/^(?:KERN|USER|MAIL|DAEMON|AUTH|SYSLOG|LPR|NEWS|UUCP|CRON|AUTHPRIV|FTP|LOCAL[0-7])$/i.test(facility)) {
		throw invalid(`syslog_facility: "${facility}" is unknown; use a syslog facility such as DAEMON or LOCAL0`);
	}

	return {
		level,
		moduleLevels: new Map(moduleLevels),
		format: chooseFormat(fragment),
		file: logFile(fragment),
		syslogFacility: fragment.enable_syslog === true ? facility : undefined,
	};
}

function parseLevel(key: string, text: string): LogLevel {
	const level = parseLogLevel(text.trim());
	if (level === undefined) throw invalid(`${key}: invalid value "${text}"; expected one of ${logLevels.join(", ")}`);
	return level;
}

function chooseFormat({ log_format: text = "", log_json: isJson = false }: Fragment): LogFormat {
	if (text === "") return isJson ? "json" : "text";
	try {
		return parseLogFormat(text, "log_format");
	} catch (error) {
		throw invalid(errorMessage(error));
	}
}

/**
 * Returns the log file settings, or undefined if no file is configured. As in Consul, a path that ends with a slash is
 * a directory.
 */
function logFile(fragment: Fragment): LogFileConfig | undefined {
	const { log_file: path = "", log_rotate_bytes: sizeBytesMax = 0, log_rotate_max_files: filesMax = 0 } = fragment;
	const ageMsMax = fragment.log_rotate_duration ?? logAgeMsDefault;
	if (path === "") return undefined;
	if (sizeBytesMax < 0)
		throw invalid(`log_rotate_bytes: ${sizeBytesMax} is negative; use a size in bytes, or 0 for no limit`);
	if (ageMsMax <= 0) throw invalid("log_rotate_duration must be greater than 0; use a duration such as 24h");
	return { path: path.endsWith("/") ? `${resolve(path)}/disco.log` : resolve(path), sizeBytesMax, ageMsMax, filesMax };
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
