import { unescape as decodePercents } from "node:querystring";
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
 * # disco-template: servers of api from "blue.api" in 2 slots; each: check
 * server api1 10.0.0.1:80 weight 1 check
 * server api2 127.0.0.1:1 weight 1 check disabled
 * # disco-template: end of api
 * ```
 */
export interface Section {
	readonly backend: string;
	/** The service that the backend follows. The balancer's routes have none. */
	readonly service?: string | undefined;
	/** Number of slots; 0 if servers are added and removed at run time. */
	readonly slots: number;
	/** The text that follows the weight on each line. */
	readonly options: string;
	/** The servers; those in maintenance are free slots. */
	readonly servers: readonly Server[];
}

/** A section in a file, whose server lines are not parsed yet. */
export interface FoundSection extends Omit<Section, "servers"> {
	/** The first marker. */
	readonly marker: string;
	/** The text from the first marker to the end of the second. */
	readonly text: string;
}

/** A file, split at its sections. Each section follows the gap with the same index. */
export interface SplitFile {
	readonly sections: readonly FoundSection[];
	readonly gaps: readonly string[];
}

const markerPrefix = "# disco-template: ";
const beginPrefix = `${markerPrefix}servers of `;
const beginPattern = /^([^\s;]+)(?: from "([^"]*)")?(?: in (\d{1,6}) slots)?(?:; each: (.*))?\r?$/;
const serverPattern =
	/^\s*server (?<name>\S+) (?<endpoint>\S+):(?<port>\d+) weight (?<weight>\d+)(?<rest>(?: .*)?)\r?$/;

/** Returns the section as text. Lines are indented by a tab, and the last one has no newline. */
export function sectionText({ backend, service, slots, options, servers }: Section): string {
	const from = service === undefined ? "" : ` from "${service.replace(/["%\p{Cc}]/gu, encodeURIComponent)}"`;
	const inSlots = slots > 0 ? ` in ${slots} slots` : "";
	const optionsNote = options === "" ? "" : `; each: ${options}`;
	const { fileText, agentChecked } = parseServerOptions(options);
	const freeSlotWeight = agentChecked ? agentWeightFactor : 1;

	return [
		`${beginPrefix}${backend}${from}${inSlots}${optionsNote}`,
		...servers.map((server) => formatServerLine(server, server.options ?? fileText(server.name), freeSlotWeight)),
		endMarker(backend),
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

	return [`server ${server.name} ${endpoint} weight ${weight}`, options, isFree ? "disabled" : (server.comment ?? "")]
		.filter((part) => part !== "")
		.join(" ");
}

/** Ends the last line if the servers are a file's last text, because HAProxy takes such a file for a truncated one. */
export function endLastSection(text: string): string {
	const lastMarkerAt = text.endsWith("\n") ? -1 : text.lastIndexOf(endMarker(""));
	return lastMarkerAt >= 0 && /^.*(?:\n\tserver .*)*$/.test(text.slice(lastMarkerAt)) ? `${text}\n` : text;
}

function endMarker(backend: string): string {
	return `${markerPrefix}end of ${backend}`;
}

/** Finds the sections by jumping from marker to marker, because a file can have megabytes of other lines. */
export function splitFile(text: string): SplitFile {
	const sections: FoundSection[] = [];
	const gaps: string[] = [];
	let gapStart = 0;

	for (let start = text.indexOf(beginPrefix); start >= 0; ) {
		const lineEnd = text.indexOf("\n", start);
		const nextMarkerAt = lineEnd < 0 ? -1 : text.indexOf(markerPrefix, lineEnd);
		if (nextMarkerAt < 0) break;

		const marker = text.slice(start, lineEnd);
		const [, backend, encoded, slots = 0, options = ""] = beginPattern.exec(marker.slice(beginPrefix.length)) ?? [];
		if (backend !== undefined && text.startsWith(endMarker(backend), nextMarkerAt)) {
			gaps.push(text.slice(gapStart, start));
			gapStart = nextMarkerAt + endMarker(backend).length;

			const service = encoded && decodePercents(encoded);
			sections.push({ backend, service, slots: Number(slots), options, marker, text: text.slice(start, gapStart) });
		}
		start = text.indexOf(beginPrefix, Math.max(nextMarkerAt, gapStart));
	}

	return { sections, gaps: [...gaps, text.slice(gapStart)] };
}

/** Joins a file again, with a new text for each section. */
export function joinFile(
	{ sections, gaps }: SplitFile,
	textFor: (section: FoundSection, at: number) => string,
): string {
	return sections.map((section, at) => gaps[at] + textFor(section, at)).join("") + gaps.at(-1);
}

/** Turns the markers of a section into ordinary comments, so that its servers change only by a reload. */
export function withoutMarkers({ text }: FoundSection): string {
	return text.replaceAll(markerPrefix, "# ");
}

export function parseSectionServers({ text, options }: FoundSection): readonly Server[] {
	return text.split("\n").flatMap((line) => parseServerLine(line, options) ?? []);
}

/**
 * Parses a server line. A free slot is recognized by a trailing `disabled`. The section's `options` are needed to rule
 * out a false match, because they can end with the server's name, and a server can be named "disabled".
 */
function parseServerLine(line: string, options: string): Server | undefined {
	const groups = line.includes("server ") ? serverPattern.exec(line)?.groups : undefined;
	if (groups === undefined) return undefined;

	const { name = "", endpoint = "", port, weight, rest = "" } = groups;
	const isFree =
		/ disabled$/.test(rest) &&
		!rest.includes(" # disco: ") &&
		rest.trim() !== parseServerOptions(options).fileText(name);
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
export function extractStructure(text: string, split = splitFile(text)): string {
	return joinFile(split, ({ marker, backend }) => `${marker}\n\t${endMarker(backend)}`);
}
