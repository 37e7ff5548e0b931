import type { SocketAddress } from "../../lib/haproxy/index.ts";
import { extractStructure, type SplitFile, splitFile } from "./section.ts";
import { splitConfigWords } from "./server-options.ts";

/** A `backend`, `listen` or `defaults` section of HAProxy's file, with the settings that it inherits. */
export interface ProxyLayout {
	/** Empty if it is not a backend. */
	readonly name: string;
	balance: string;
	isConsistent: boolean;
	/** Whether its `cookie` line needs a `cookie` option on each server. */
	needsServerCookies: boolean;
	/** The reason why HAProxy treats an added server differently from one in the file. */
	difference: string | undefined;
	/** The servers outside of our sections (`server sorry ... backup`). We never change them. */
	readonly unmanaged: Set<string>;
}

/** The facts in HAProxy's configuration file that decide how its servers can be changed at run time. */
interface FileLayout {
	/** The socket that accepts changes, or the reason why the servers can be changed only by a reload. */
	readonly access: { readonly socket: SocketAddress } | { readonly problem: string };
	/** The backend around each of our sections. */
	readonly homes: readonly ProxyLayout[];
}

/** One text of HAProxy's configuration file. */
export interface ConfigFile extends SplitFile, FileLayout {
	readonly text: string;
	/** The part of the text that only a reload can change. */
	readonly structure: string;
}

/** Parses a file. It takes the layout from `similar` if that has the same structure. */
export function parseConfigFile(text: string, similar?: ConfigFile): ConfigFile {
	if (text === similar?.text) return similar;

	const split = splitFile(text);
	const structure = extractStructure(text, split);
	if (structure === similar?.structure) return { ...similar, ...split, text };
	return { ...split, text, structure, access: findAdminSocket(structure), homes: findHomes(split) };
}

/** Returns the names of the servers that users have added next to our lines, by backend. */
export function findUnmanagedServers(text: string): ReadonlyMap<string, ReadonlySet<string>> {
	const homes = findHomes(splitFile(text)).filter(({ unmanaged }) => unmanaged.size > 0);
	return new Map(homes.map(({ name, unmanaged }) => [name, unmanaged]));
}

const socketLinePattern = /^[ \t]*stats[ \t]+socket[ \t]+([^#\n]*)/gm;
/** Matches the lines that `findHomes` reads. Indentation means nothing to HAProxy. */
const keywordLinePattern =
	/^[ \t]*(global|defaults|backend|listen|frontend|peers|ring|balance|hash-type|cookie|default-server|dynamic-cookie-key|server|server-template)(?![^\s#])([^#\n]*)/gm;
/** Limits the number of names that a `server-template` line is expanded to. */
const serverTemplateMax = 10_000;

function findHomes({ gaps }: SplitFile): readonly ProxyLayout[] {
	const builtIn = { balance: "roundrobin", isConsistent: false, needsServerCookies: false, difference: undefined };
	const unknown = { ...builtIn, difference: "its defaults are in another file" };
	/** The `defaults` sections by name. The latest one is also stored without a name. */
	const defaults = new Map<string, Omit<ProxyLayout, "name" | "unmanaged">>();
	let proxy: ProxyLayout = { ...unknown, name: "", unmanaged: new Set() };

	function beginSection(keyword: string, words: readonly string[]): void {
		const parent = words.at(-2) === "from" ? (words.at(-1) ?? "") : "";
		const inherited = keyword === "defaults" && parent === "" ? builtIn : (defaults.get(parent) ?? unknown);
		const [name = ""] = words;
		proxy = { ...inherited, name: keyword === "backend" || keyword === "listen" ? name : "", unmanaged: new Set() };

		if (keyword === "defaults") defaults.set(name, proxy).set("", proxy);
		if (keyword === "global" && defaults.size === 0) defaults.set("", builtIn);
	}

	const homes = gaps.map((gap) => {
		for (const [, keyword = "", rest = ""] of gap.matchAll(keywordLinePattern)) {
			const words: readonly string[] = rest.match(/[^\s"']+/g) ?? [];
			const [first = ""] = words;

			if (keyword === "balance") proxy.balance = first || builtIn.balance;
			else if (keyword === "hash-type") proxy.isConsistent = first === "consistent";
			else if (keyword === "cookie") proxy.needsServerCookies = !words.includes("dynamic");
			else if (keyword === "server") proxy.unmanaged.add(first);
			else if (keyword === "server-template") for (const name of expandTemplate(words)) proxy.unmanaged.add(name);
			else if (keyword !== "default-server" && keyword !== "dynamic-cookie-key") beginSection(keyword, words);
			else proxy.difference = `HAProxy does not apply "${keyword}" to servers that are added at run time`;
		}
		return proxy;
	});
	return homes.slice(0, -1);
}

/** Returns the names that `server-template PREFIX [FIRST-]LAST` declares. */
function expandTemplate([prefix, range = ""]: readonly string[]): readonly string[] {
	const [, first = 1, last = 1] = /^(?:(\d+)-)?(\d+)$/.exec(range) ?? [];
	const length = Math.min(Number(last) - Number(first) + 1, serverTemplateMax);
	return Array.from({ length }, (_, offset) => `${prefix}${Number(first) + offset}`);
}

/** Returns whether the algorithm hashes the servers' numbers, which HAProxy otherwise takes from their order. */
export function hashesServerIds({ balance, isConsistent }: ProxyLayout): boolean {
	return /^random/.test(balance) || (isConsistent && /^(?:source|uri|url_param|hdr|rdp-cookie|hash)/.test(balance));
}

/** Returns why a server that is added at run time would not behave like one in the file, if it would not. */
export function findSlotsReason(home: ProxyLayout): string | undefined {
	const { balance, difference, unmanaged } = home;
	const ignoresOrder = balance === "roundrobin" || balance === "leastconn";
	const hasStableIds = hashesServerIds(home) && unmanaged.size === 0;
	return ignoresOrder || hasStableIds ? difference : `"balance ${balance}" depends on the order of the servers`;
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
