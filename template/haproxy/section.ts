import { agentWeightFactor } from "./instances.ts";
import { endpointText, type Server } from "./server.ts";
import { parseServerOptions } from "./server-options.ts";

/** The placeholder address of a slot without an instance. Its server is disabled. */
export const freeSlotAddress = { address: "127.0.0.1", port: 1 } as const;

/**
 * The server lines of one backend in HAProxy's configuration file, between two marker comments. A slot is a server line
 * that is reused for different instances. For example:
 *
 * ```
 * # disco-template: servers of api in 2 slots; each: check
 * server api1 10.0.0.1:80 weight 1 check
 * server api2 127.0.0.1:1 weight 1 check disabled
 * # disco-template: end of api
 * ```
 */
export interface Section {
	readonly backend: string;
	/** Number of slots; 0 if servers are added and removed at run time. */
	readonly slots: number;
	/** The text that follows the weight on each line. */
	readonly options: string;
	/** The servers; those in maintenance are free slots. */
	readonly servers: readonly Server[];
}

const markerPrefix = "# disco-template: ";
const beginPattern =
	/^\s*# disco-template: servers of (?<backend>\S+)(?: in (?<slots>\d+) slots)?(?:; each: (?<options>.*))?$/;
const endPattern = /^\s*# disco-template: end of (?<backend>\S+)\s*$/;
const serverPattern = /^\s*server (?<name>\S+) (?<endpoint>\S+):(?<port>\d+) weight (?<weight>\d+)(?<rest>(?:\D.*)?)$/;

/** Returns the section as text. Lines are indented by a tab, and the last one has no newline. */
export function sectionText({ backend, slots, options, servers }: Section): string {
	const inSlots = slots > 0 ? ` in ${slots} slots` : "";
	const optionsNote = options === "" ? "" : `; each: ${options}`;
	const { fileText, agentChecked } = parseServerOptions(options);
	const freeSlotWeight = agentChecked ? agentWeightFactor : 1;

	return [
		`# disco-template: servers of ${backend}${inSlots}${optionsNote}`,
		...servers.map((server) => formatServerLine(server, server.options ?? fileText(server.name), freeSlotWeight)),
		`# disco-template: end of ${backend}`,
	]
		.map((line) => `\t${line}`)
		.join("\n");
}

function formatServerLine(server: Server, options: string, freeSlotWeight: number): string {
	const isFree = server.state === "maint";
	const endpoint = endpointText(isFree ? freeSlotAddress : server);
	// In the file, weight 0 has the same effect as draining at run time: the server gets no new clients, but sticky
	// sessions continue.
	const inactiveWeight = isFree ? freeSlotWeight : 0;
	const weight = server.state === "ready" ? server.weight : inactiveWeight;

	return [`server ${server.name} ${endpoint} weight ${weight}`, options, isFree ? "disabled" : ""]
		.filter((part) => part !== "")
		.join(" ");
}

/** Returns which marker a line is, or undefined if it neither begins nor ends a section. */
function markerKind(line: string): "begin" | "end" | undefined {
	if (!line.includes(markerPrefix)) return undefined;
	if (beginPattern.test(line)) return "begin";
	return endPattern.test(line) ? "end" : undefined;
}

/** Parses the sections in a previously written file, and skips everything else. */
export function parseSections(text: string): readonly Section[] {
	const sections: Section[] = [];
	let current: { backend: string; slots: number; options: string; servers: Server[] } | undefined;
	for (const line of text.split("\n")) {
		const marker = markerKind(line);
		const beginFields = marker === "begin" ? beginPattern.exec(line)?.groups : undefined;
		if (beginFields !== undefined) {
			const { backend = "", slots = "0", options = "" } = beginFields;
			current = { backend, slots: Number(slots), options, servers: [] };
			continue;
		}

		if (current === undefined) continue;
		if (marker === "end" && endPattern.exec(line)?.groups?.["backend"] === current.backend) {
			sections.push(current);
			current = undefined;
			continue;
		}

		const parsed = parseServerLine(line, current.options);
		if (parsed !== undefined) current.servers.push(parsed);
	}

	return sections;
}

/**
 * Parses a server line. A free slot is recognized by a trailing `disabled`. The section's `options` are needed to rule
 * out a false match, because they can end with the server's name, and a server can be named "disabled".
 */
function parseServerLine(line: string, options: string): Server | undefined {
	const groups = line.includes("server ") ? serverPattern.exec(line)?.groups : undefined;
	if (groups === undefined) return undefined;

	const { name = "", endpoint = "", port, weight, rest = "" } = groups;
	const isFree = / disabled$/.test(rest) && rest.trim() !== parseServerOptions(options).fileText(name);
	const occupiedState = weight === "0" ? "drain" : "ready";

	return {
		name,
		address: endpoint.replace(/^\[(.*)\]$/, "$1"),
		port: Number(port),
		weight: Number(weight),
		state: isFree ? "maint" : occupiedState,
	};
}

/**
 * Returns the part of the file that can only be changed by a reload: everything except the server lines in our
 * sections.
 */
export function extractStructure(text: string): string {
	const kept: string[] = [];
	let keptUntil = 0;
	let isInSection = false;

	// Outside of sections, jump to the next marker, because a file with thousands of routes has megabytes of other lines.
	for (let start = 0; start < text.length; ) {
		if (!isInSection) {
			const markerAt = text.indexOf(markerPrefix, start);
			if (markerAt < 0) break;
			start = text.lastIndexOf("\n", markerAt) + 1;
		}

		const newlineAt = text.indexOf("\n", start);
		const end = newlineAt < 0 ? text.length : newlineAt;
		const line = text.slice(start, end);
		const marker = markerKind(line);

		if (marker !== undefined) isInSection = marker === "begin";
		else if (isInSection && serverPattern.test(line)) {
			// Drop the line with the newline before it. There is one, because the section's marker comes first.
			kept.push(text.slice(keptUntil, start - 1));
			keptUntil = end;
		}
		start = end + 1;
	}

	return [...kept, text.slice(keptUntil)].join("");
}

/** Returns whether the file has server lines that disco-template keeps in sync with the running state. */
export function hasSections(text: string): boolean {
	return text.includes("# disco-template: servers of ");
}

/** Returns whether the file has our server lines for this backend. */
export function hasSection(text: string, backend: string): boolean {
	const marker = `${markerPrefix}end of ${backend}`;
	return text.endsWith(marker) || text.includes(`${marker}\n`) || text.includes(`${marker}\r`);
}

/**
 * Matches the start of an HAProxy section for proxies or with servers, and captures the name of a backend. Indentation
 * means nothing to HAProxy.
 */
const serverHolderHeader =
	/^\s*(?:(?:backend|listen)\s+["']?(?<name>[^\s"']+)|(?:frontend|defaults|peers|ring)(?:\s|$))/;

/** Returns each of our sections. `home` is the backend that it is in, and is empty outside of backends. */
export function findSectionHomes(text: string): readonly { readonly backend: string; readonly home: string }[] {
	const homes: { backend: string; home: string }[] = [];
	let home = "";

	for (const line of text.split("\n")) {
		const header = serverHolderHeader.exec(line);
		if (header !== null) home = header.groups?.["name"] ?? "";

		const backend = line.includes(markerPrefix) ? beginPattern.exec(line)?.groups?.["backend"] : undefined;
		if (backend !== undefined) homes.push({ backend, home });
	}

	return homes;
}

/** Matches `server NAME` and `server-template PREFIX [FIRST-]LAST`, which declares a numbered range of servers. */
const serverDeclaration = /^\s*(?<kind>server|server-template)\s+(?<name>\S+)(?:\s+(?:(?<first>\d+)-)?(?<last>\d+)\s)?/;
/** Limits the number of names that a `server-template` line is expanded to. */
const serverTemplateMax = 10_000;

/**
 * Returns the names of the servers that users added by hand next to our lines (`server sorry ... backup`), by backend.
 * They are not instances, and we never change them. Backends that have none of our lines yet are skipped, because we
 * take over their servers when our lines are added.
 */
export function findUnmanagedServers(text: string): ReadonlyMap<string, ReadonlySet<string>> {
	const managedBackends = new Set<string>();
	const found = new Map<string, Set<string>>();
	if (!hasSections(text)) return found;

	let backend = "";
	let isInSection = false;
	for (const line of text.split("\n")) {
		const header = serverHolderHeader.exec(line);
		if (header !== null) backend = header.groups?.["name"] ?? "";
		const marker = markerKind(line);
		if (marker !== undefined) isInSection = marker === "begin";
		if (marker === "begin") managedBackends.add(beginPattern.exec(line)?.groups?.["backend"] ?? "");

		const groups = isInSection ? undefined : serverDeclaration.exec(line)?.groups;
		if (groups === undefined) continue;

		const names = found.get(backend) ?? new Set();
		found.set(backend, names);
		const { kind, name = "", first = "1", last = "1" } = groups;
		if (kind === "server") names.add(name);
		else {
			const to = Math.min(Number(last), Number(first) + serverTemplateMax);
			for (let number = Number(first); number <= to; number++) names.add(`${name}${number}`);
		}
	}

	return new Map([...found].filter(([name]) => managedBackends.has(name)));
}
