import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isProviderText, parseProviderSettings } from "../../lib/cloud/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

const portMax = 65_535;

/** Maximum length of a Unix socket's path in Linux (`sun_path` without the terminating zero). */
const socketPathBytesMax = 107;

/**
 * Refuses values that are well-formed but would fail when the agent uses them, sometimes only hours later. Fails with `CONFIG_INVALID`;
 * `warn` gets the faults that do not stop the agent from working.
 */
export function checkLaterFaults(given: Fragment, warn: (text: string) => void): void {
	const { data_dir: dataDir = "", pid_file: pidFile = "" } = given;
	if (dataDir !== "" && kindOf(dataDir) === "file")
		throw invalid(`data_dir: ${dataDir} is a file; write the path of a folder`);
	if (pidFile !== "" && kindOf(pidFile) === "folder")
		throw invalid(`pid_file: ${pidFile} is a folder; write the path of a file`);
	if (pidFile !== "" && kindOf(dirname(resolve(pidFile))) !== "folder") {
		warn(`pid_file: the folder of ${pidFile} does not exist; create it before the agent starts`);
	}
	for (const key of ["data_dir", "log_file", "pid_file"] as const) {
		const path = given[key] ?? "";
		if (/^~(?:\/|$)|\$\{?[A-Za-z_]/.test(path)) {
			warn(`${key}: ${path} is used as it is, because disco does not replace ~ and variables; write the whole path`);
		}
	}
	checkDefinitions(given, warn);
	for (const key of ["start_join", "retry_join", "start_join_wan", "retry_join_wan"] as const) {
		for (const text of given[key] ?? []) checkJoinAddress(key, text, warn);
	}
	for (const [key, text] of Object.entries({ ...given.addresses, client_addr: given.client_addr })) {
		for (const path of text?.match(/(?<=unix:\/\/)\S+/g) ?? []) {
			if (Buffer.byteLength(path) > socketPathBytesMax) {
				throw invalid(`${key}: ${path} is longer than ${socketPathBytesMax} bytes, the longest path of a Unix socket`);
			}
		}
	}
	for (const [name, token] of Object.entries(given.acl?.tokens ?? {})) {
		if (/[^\x21-\x7e]/.test(token))
			throw invalid(
				`acl.tokens.${name}: the token has characters that HTTP headers cannot carry, such as blanks or line breaks`,
			);
	}
}

function checkDefinitions(given: Fragment, warn: (text: string) => void): void {
	const services = [...(given.service ?? []), ...(given.services ?? [])];
	const checks = [...(given.check ?? []), ...(given.checks ?? [])];
	for (const { name = "", port = 0 } of services) {
		if (port < 0 || port > portMax) warn(`service ${name}: ${port} is not a port; DNS and HAProxy skip this service`);
	}
	for (const [kind, definitions] of Object.entries({ service: services, check: checks })) {
		const seen = new Set<string>();
		const repeated = new Set<string>();
		for (const { id, name = "" } of definitions) (seen.has(id || name) ? repeated : seen).add(id || name);
		const [first] = repeated;
		if (first === undefined) continue;
		const more = repeated.size === 1 ? "" : ` (and ${repeated.size - 1} more)`;
		warn(
			`${kind} ${first}${more} is defined more than once; the last definition counts, so give each an id of its own`,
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
	if (/[\s/]/.test(text) || (port !== undefined && (Number(port) < 1 || Number(port) > portMax))) {
		throw invalid(`${key}: "${text}" is not the address of an agent; write HOST, HOST:PORT or [IPv6]:PORT`);
	}
}

function kindOf(path: string): "file" | "folder" | undefined {
	try {
		return statSync(path).isDirectory() ? "folder" : "file";
	} catch {
		return undefined;
	}
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
