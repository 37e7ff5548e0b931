import { resolve } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";
import type { AuditFileConfig } from "./runtime-config.ts";

const rotateMsDefault = 24 * 3_600_000;
const modeDefault = "0600";

/**
 * Returns the settings of the audit log, or undefined if auditing is off. The keys are the same as in Consul
 * Enterprise. Fails with `CONFIG_INVALID`.
 */
export function auditConfig({
	audit: { enabled = false, sink: sinks = [] } = {},
}: Fragment): AuditFileConfig | undefined {
	if (!enabled) return undefined;

	const [sink, ...extraSinks] = sinks;
	if (sink === undefined || extraSinks.length > 0)
		throw invalid('audit must have one sink, as in sink "file" { path = "/var/log/disco/audit.json" }');

	const { path = "", type = "file", format = "json", delivery_guarantee: guarantee = "best-effort" } = sink.content;
	const {
		rotate_bytes: sizeBytesMax = 0,
		rotate_duration: ageMsMax = 0,
		rotate_max_files: filesMax = 0,
	} = sink.content;
	const { mode = modeDefault } = sink.content;

	const keyPrefix = `audit.sink.${sink.label}`;
	if (path === "") throw invalid(`${keyPrefix}.path is missing; set it to the path of the log file`);

	for (const [key, value, expected] of [
		["type", type, "file"],
		["format", format, "json"],
		["delivery_guarantee", guarantee, "best-effort"],
	] as const)
		if (value !== expected) throw invalid(`${keyPrefix}.${key}: "${value}" is unknown; use "${expected}"`);

	if (sizeBytesMax < 0)
		throw invalid(`${keyPrefix}.rotate_bytes: ${sizeBytesMax} is negative; use a size in bytes, or 0 for no limit`);
	checkFileMode(mode, keyPrefix);

	return {
		path: path.endsWith("/") ? `${resolve(path)}/audit.json` : resolve(path),
		sizeBytesMax,
		filesMax,
		ageMsMax: ageMsMax || rotateMsDefault,
		mode: Number.parseInt(mode, 8),
	};
}

function checkFileMode(mode: string, keyPrefix: string): void {
	const isOctalMode = /^[0-7]{3,4}$/.test(mode);
	if (!isOctalMode)
		throw invalid(`${keyPrefix}.mode: "${mode}" is not a file mode; use octal digits, such as "${modeDefault}"`);

	const hasOnlyPermissionBits = /^0?[0-7]{3}$/.test(mode);
	if (!hasOnlyPermissionBits)
		throw invalid(
			`${keyPrefix}.mode: "${mode}" sets the setuid, setgid or sticky bit; use plain permissions such as "0640"`,
		);
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
