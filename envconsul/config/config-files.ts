import { statSync } from "node:fs";
import { join } from "node:path";
import { withoutPause } from "../../lib/async/steps.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import {
	decodeObject,
	ignoredTransportKeys,
	normalizeToolFile,
	readLenientConfig,
	tunesGoClient,
} from "../../lib/hcl/index.ts";
import { listConfigNames } from "../../lib/node/config-paths.ts";
import { readTextFileSync } from "../../lib/node/read-text.ts";
import { configSchema, type Layer } from "./config-schema.ts";

/** Maximum size of a configuration file; a larger file was probably named by mistake. */
const fileBytesMax = 16 * 1024 * 1024;

/** envconsul keys that have no effect in disco-env, each with the explanation that its warning includes. */
const ignoredKeys = new Map([
	["exec.reload_signal", 'use on_change = "signal=NAME" to send a signal instead of restarting'],
	["timeout", "use exec.kill_timeout"],
	["path", "put it in a prefix block"],
	["prefix.key", "it applies only to secret blocks; use map for single keys"],
	["vault.grace", "use vault.lease_renewal_threshold"],
	["consul.transport.max_conns_per_host", tunesGoClient],
	...ignoredTransportKeys("consul"),
	...ignoredTransportKeys("vault"),
]);

/**
 * Reads configuration files and directories in the given order, and appends any warnings to `warnings`. Directories are
 * read recursively, in alphabetical order.
 *
 * Errors: `CONFIG_UNREADABLE`, `CONFIG_SYNTAX`, `CONFIG_KEY_UNKNOWN`, `CONFIG_VALUE_INVALID`.
 */
export function readConfigFiles(paths: readonly string[], warnings: string[] = []): Layer[] {
	const warn = (message: string) => warnings.push(message);
	const layers: Layer[] = [];
	for (const path of paths.flatMap(listFiles)) {
		const text = withReadError(path, () => readTextFileSync(path, { maxBytes: fileBytesMax }));
		const parsed = withoutPause(readLenientConfig(text, path));
		const file = normalizeToolFile(parsed, { ignored: ignoredKeys, warn });
		layers.push(decodeObject(file, configSchema));
	}
	return layers;
}

/** Returns the path itself if it is a file, or else all configuration files below it. */
function listFiles(path: string): string[] {
	if (!withReadError(path, () => statSync(path)).isDirectory()) return [path];
	const names = withReadError(path, () => listConfigNames(path));
	return names.flatMap((name) => listFiles(join(path, name)));
}

function withReadError<T>(path: string, read: () => T): T {
	try {
		return read();
	} catch (error) {
		const reason = errorCode(error) === "ENOENT" ? "no such file" : errorMessage(error);
		throw new DiscoError("CONFIG_UNREADABLE", `cannot read configuration ${path}: ${reason}`);
	}
}
