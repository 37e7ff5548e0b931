import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isProviderText, parseProviderSettings } from "../../lib/cloud/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

const portMax = 65_535;

/** Maximum length of a Unix socket's path in Linux (`sun_path` without the terminating zero). */
const socketPathBytesMax = 107;

/** Matches a leading `~`, `$NAME` or `${NAME}`, which a shell would expand. */
const shellExpansionPattern = /^~(?:\/|$)|\$\{?[A-Za-z_]/;
/** Matches the path of each `unix://` address in a space-separated list. */
const socketPathPattern = /(?<=unix:\/\/)\S+/g;
/** Matches a space, a control character or a character outside of ASCII. */
const invalidTokenCharacterPattern = /[^\x21-\x7e]/;

/**
 * Rejects values that are well-formed but would fail when the agent uses them, sometimes only hours later. Fails with
 * `CONFIG_INVALID`. Problems that do not keep the agent from working are passed to `warn`.
 */
export function checkUnusableValues(fragment: Fragment, warn: (text: string) => void): void {
	checkFilePaths(fragment, warn);
	checkDefinitions(fragment, warn);

	for (const key of ["start_join", "retry_join", "start_join_wan", "retry_join_wan"] as const) {
		for (const text of fragment[key] ?? []) checkJoinAddress(key, text, warn);
	}

	checkSocketPaths(fragment);
	checkTokens(fragment);
}

function checkFilePaths(fragment: Fragment, warn: (text: string) => void): void {
	const { data_dir: dataDir = "", pid_file: pidFile = "" } = fragment;
	if (dataDir !== "" && pathType(dataDir) === "file")
		throw invalid(`data_dir: ${dataDir} is a file; specify a directory`);
	if (pidFile !== "" && pathType(pidFile) === "directory")
		throw invalid(`pid_file: ${pidFile} is a directory; specify a file`);
	if (pidFile !== "" && pathType(dirname(resolve(pidFile))) !== "directory") {
		warn(`pid_file: the directory of ${pidFile} does not exist; create it before the agent starts`);
	}

	for (const key of ["data_dir", "log_file", "pid_file"] as const) {
		const path = fragment[key] ?? "";
		if (shellExpansionPattern.test(path)) {
			warn(`${key}: ${path} is used literally, because disco does not expand ~ or variables; specify the full path`);
		}
	}
}

function checkSocketPaths(fragment: Fragment): void {
	for (const [key, text] of Object.entries({ ...fragment.addresses, client_addr: fragment.client_addr })) {
		for (const path of text?.match(socketPathPattern) ?? []) {
			if (Buffer.byteLength(path) > socketPathBytesMax) {
				throw invalid(`${key}: ${path} is longer than ${socketPathBytesMax} bytes, the limit for a Unix socket path`);
			}
		}
	}
}

function checkTokens(fragment: Fragment): void {
	for (const [name, token] of Object.entries(fragment.acl?.tokens ?? {})) {
		if (invalidTokenCharacterPattern.test(token))
			throw invalid(
				`acl.tokens.${name}: the token contains characters that HTTP headers cannot carry, such as spaces or line breaks`,
			);
	}
}

/** Warns about services with an invalid port, and about services or checks that share an ID. */
function checkDefinitions(fragment: Fragment, warn: (text: string) => void): void {
	const services = [...(fragment.service ?? []), ...(fragment.services ?? [])];
	const checks = [...(fragment.check ?? []), ...(fragment.checks ?? [])];

	for (const { name = "", port = 0 } of services) {
		if (port < 0 || port > portMax) warn(`service ${name}: ${port} is not a port; DNS and HAProxy skip this service`);
	}

	for (const [kind, definitions] of Object.entries({ service: services, check: checks })) {
		const seen = new Set<string>();
		const repeated = new Set<string>();
		for (const { id, name = "" } of definitions) {
			const key = id || name;
			if (seen.has(key)) repeated.add(key);
			else seen.add(key);
		}

		const [first] = repeated;
		if (first === undefined) continue;
		const more = repeated.size === 1 ? "" : ` (and ${repeated.size - 1} more)`;
		warn(
			`${kind} ${first}${more} is defined more than once; only the last definition is used, so give each definition a unique id`,
		);
	}
}

function checkJoinAddress(key: string, text: string, warn: (text: string) => void): void {
	if (isProviderText(text)) {
		try {
			parseProviderSettings(text);
		} catch (error) {
			warn(`${key}: ${errorMessage(error)}`);
		}
		return;
	}

	const port = /^(?:\[[^\]]*\]|[^:]*):(\d+)$/.exec(text)?.[1];
	const hasInvalidPort = port !== undefined && (Number(port) < 1 || Number(port) > portMax);
	if (/[\s/]/.test(text) || hasInvalidPort) {
		throw invalid(`${key}: "${text}" is not the address of an agent; use HOST, HOST:PORT or [IPv6]:PORT`);
	}
}

function pathType(path: string): "file" | "directory" | undefined {
	try {
		return statSync(path).isDirectory() ? "directory" : "file";
	} catch {
		return undefined;
	}
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
