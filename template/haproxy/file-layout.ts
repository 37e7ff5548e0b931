import type { SocketAddress } from "../../lib/haproxy/index.ts";
import { findSectionHomes } from "./section.ts";
import { splitConfigWords } from "./server-options.ts";

/** The facts in HAProxy's configuration file that decide how its servers can be changed at run time. */
export interface FileLayout {
	/** The socket that accepts changes, or the reason why the servers can be changed only by a reload. */
	readonly access: { readonly socket: SocketAddress } | { readonly problem: string };
	/** The reason why the backends need slots, if they do. */
	readonly slotsReason: string | undefined;
}

const socketLinePattern = /^[ \t]*stats[ \t]+socket[ \t]+([^#\n]*)/gm;
/** Matches the keywords that HAProxy applies to the servers in its file, but not to those that are added later. */
const fileOnlyKeywordPattern = /^[ \t]*(default-server|dynamic-cookie-key)[ \t]/m;

export function readFileLayout(text: string): FileLayout {
	const keyword = fileOnlyKeywordPattern.exec(text)?.[1];
	const slotsReason = keyword && `HAProxy does not apply "${keyword}" to servers that are added at run time`;

	const problem = findMisplacedSection(text);
	return { access: problem === undefined ? findAdminSocket(text) : { problem }, slotsReason };
}

/** Describes the first server lines that are not the only ones in the backend of their name. */
function findMisplacedSection(text: string): string | undefined {
	const seen = new Set<string>();

	for (const { backend, home } of findSectionHomes(text)) {
		if (home !== backend) {
			const name = home === "" ? "BACKEND" : home;
			return `the lines of haproxyServers "${backend}" are not in a backend of that name; write haproxyServers "${name}=SERVICE"`;
		}
		if (seen.has(backend)) return `backend ${backend} calls haproxyServers twice, but can follow only one service`;
		seen.add(backend);
	}

	return undefined;
}

function findAdminSocket(text: string): FileLayout["access"] {
	let problem = 'it has no "stats socket" line; add "stats socket unix@haproxy.sock mode 600 level admin" to "global"';

	for (const [, rest = ""] of text.matchAll(socketLinePattern)) {
		const { words, problem: syntaxProblem } = splitConfigWords(rest);
		const [address = "", ...options] = words;
		const socket = parseBindAddress(address);
		const isAdmin = options.some((word, at) => word === "level" && options[at + 1] === "admin");

		if (syntaxProblem !== undefined) problem = `its "stats socket" line cannot be read: ${syntaxProblem}`;
		else if (socket === undefined) problem = `its "stats socket" ${address} is neither a path nor HOST:PORT`;
		else if (!isAdmin) problem = `its "stats socket" line lacks "level admin"`;
		else return { socket };
	}

	return { problem };
}

/**
 * Parses an address in the syntax of HAProxy's `bind`. A relative path stays relative, because a socket's path is
 * limited to about 100 bytes, and the reload command starts HAProxy in our own working directory.
 */
function parseBindAddress(address: string): SocketAddress | undefined {
	const path = /^(?:unix@|(?=\/))(.+)$/.exec(address)?.[1];
	if (path !== undefined) return { path };

	const [, host, port] = /^(?:(?:ipv|tcp)[46]@|tcp@)?\[?([^@]*?)\]?:(\d{1,5})$/.exec(address) ?? [];
	if (host === undefined || Number(port) < 1 || Number(port) > 65_535) return undefined;

	const wildcards: Readonly<Record<string, string>> = {
		"": "127.0.0.1",
		"*": "127.0.0.1",
		"0.0.0.0": "127.0.0.1",
		"::": "::1",
	};
	return { host: Object.hasOwn(wildcards, host) ? (wildcards[host] as string) : host, port: Number(port) };
}
