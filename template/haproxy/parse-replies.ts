import { DiscoError } from "../../lib/errors.ts";
import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";
import type { AdminState, CheckState, RunningServer } from "./server.ts";

/** Information from `show info` about the process behind a socket. */
export interface ProcessInfo {
	readonly version: string;
	readonly pid: number;
	readonly uptimeS: number;
	/** Whether the process has been replaced and is only finishing its current requests. */
	readonly stopping: boolean;
}

/** Parses the reply to `show info`. Error: `HAPROXY_ANSWER`. */
export function parseInfo(text: string): ProcessInfo {
	const field = (name: string) => new RegExp(`^${name}: (.*)`, "m").exec(text)?.[1];
	const number = (name: string) => {
		const value = field(name) ?? "";
		if (!/^\d+$/.test(value)) throw unexpectedReplyError("show info", `a line "${name}: NUMBER"`, text);
		return Number(value);
	};

	const version = field("Version");
	if (version === undefined) throw unexpectedReplyError("show info", 'a line "Version: ..."', text);
	const stopping = field("Stopping");
	return {
		version,
		pid: number("Pid"),
		uptimeS: number("Uptime_sec"),
		stopping: stopping !== undefined && stopping !== "0",
	};
}

/** Parses the reply to `show backend` and returns the backend names. Error: `HAPROXY_ANSWER`. */
export function parseBackends(text: string): readonly string[] {
	const [header, ...names] = text.split("\n").filter((line) => line !== "");
	if (header?.trim() !== "# name") throw unexpectedReplyError("show backend", 'the header "# name"', text);
	return names;
}

/**
 * Bit masks for `srv_admin_state` (management guide, "show servers state"). `maintenanceBits` omits 0x04, because that
 * bit only records that the configuration file disabled the server, not that it is disabled now.
 */
const maintenanceBits = 0x01 | 0x02 | 0x20;
const drainBits = 0x08 | 0x10;

/** Bit masks for `srv_check_state` and `srv_agent_state`. */
const checkConfigured = 0x02;
const checkEnabled = 0x04;

/**
 * Parses the reply to `show servers state` and returns the servers by backend. The reply consists of a format version,
 * a line of column names, and one line per server. Error: `HAPROXY_ANSWER`.
 */
export function parseServers(text: string): ReadonlyMap<string, readonly RunningServer[]> {
	const lines = text.split("\n").filter((line) => line !== "");
	const command = "show servers state";
	if (lines[0] !== "1") throw unexpectedReplyError(command, 'format version "1" on the first line', text);

	const columns = new Map(
		(lines[1] ?? "")
			.replace(/^#\s*/, "")
			.split(" ")
			.map((name, index) => [name, index]),
	);

	const backends = new Map<string, RunningServer[]>();
	let line = "";
	let cells: readonly string[] = [];

	const cell = (name: string) => {
		const value = cells[columns.get(name) ?? -1];
		if (value === undefined) throw unexpectedReplyError(command, `a column ${name} in each line`, line);
		return value;
	};
	const number = (name: string) => {
		const value = Number(cell(name));
		if (!Number.isInteger(value)) throw unexpectedReplyError(command, `a number in column ${name}`, line);
		return value;
	};

	for (line of lines.slice(2)) {
		if (line.startsWith("#")) continue;
		cells = line.split(" ");

		const state = adminState(number("srv_admin_state"));
		const backend = cell("be_name");
		const list = backends.get(backend) ?? [];
		backends.set(backend, list);
		list.push({
			name: cell("srv_name"),
			address: normalizeAddress(cell("srv_addr")),
			port: number("srv_port"),
			weight: number("srv_uweight"),
			state,
			checks: checkState(number("srv_check_state")),
			agent: checkState(number("srv_agent_state")),
			initialWeight: number("srv_iweight"),
		});
	}

	return backends;
}

function adminState(bits: number): AdminState {
	if (bits & maintenanceBits) return "maint";
	return bits & drainBits ? "drain" : "ready";
}

function checkState(bits: number): CheckState {
	if ((bits & checkConfigured) === 0) return "none";
	return bits & checkEnabled ? "on" : "off";
}

/**
 * Normalizes an IPv6 address, because addresses are compared as strings and it can be written in several ways.
 */
function normalizeAddress(text: string): string {
	const address = text.includes(":") ? parseIpAddress(text) : undefined;
	return address === undefined ? text : formatIpAddress(address);
}

/** HAProxy's replies to commands that succeeded. Any other reply means that the command was rejected. */
const successReplies = [
	/^$/,
	// Since version 3.4, warnings about the server's options can come before this line.
	/(?:^|\n)New server registered\.$/,
	/^Server deleted\.$/,
	// The reply to `set server ... addr`, which reports the address and the port in one sentence.
	/^(?:IP changed from|no need to change the addr|nothing changed)\b/,
	/^port changed from\b/,
];

/** Returns whether the reply to a state-changing command indicates success. */
export function isSuccessReply(reply: string): boolean {
	return successReplies.some((success) => success.test(reply.trim()));
}

function unexpectedReplyError(command: string, expected: string, text: string): DiscoError {
	const excerpt = text.trim().slice(0, 200);
	return new DiscoError(
		"HAPROXY_ANSWER",
		`unexpected reply to "${command}": ${JSON.stringify(excerpt)}; expected ${expected}`,
	);
}
