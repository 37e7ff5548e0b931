import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { HaproxyBackendConfig, HaproxyConfig } from "../config/index.ts";
import type { Place } from "../gotmpl/index.ts";
import type { BackendSpec } from "./backend.ts";
import type { BackendPool, FileVersion } from "./backend-pool.ts";
import { type ConfigFile, findSlotsReason, hashesServerIds, type ProxyLayout, parseConfigFile } from "./file-layout.ts";
import type { PublishedBackend } from "./published-backend.ts";
import { type FoundSection, joinFile, parseSectionServers, withoutMarkers } from "./section.ts";
import { parseServerOptions, stableIdOption } from "./server-options.ts";

export const backendNamePattern = /^[\w.:-]+$/;
export const reloadsWarning = "cannot change servers through the Runtime API, so each change needs a reload";

/** Matches the lines of a call that is commented out. HAProxy would ignore only the first of them. */
const commentedCallPattern =
	/^([ \t]*##?[ \t]*)\t# disco-template: servers of \S+ from .*(?:\n\tserver .*)*\n\t# disco-template: end of \S+(?:\n\tserver \S+ \S+ weight \d+ init-addr last,libc,none)*/gm;

/** A call of `haproxyServers` in one execution of a template. */
export interface Call {
	readonly backend: string;
	readonly service: string;
	/** The text that it has returned. */
	readonly lines: string;
	/** Returns `SOURCE:LINE`. */
	readonly position: () => string;
	readonly place?: () => Place | undefined;
}

interface Options {
	readonly config: HaproxyConfig;
	readonly blocks: ReadonlyMap<string, HaproxyBackendConfig>;
	readonly pool: BackendPool;
	readonly log: Logger;
	/** Returns the version on the disk. */
	readonly disk: () => FileVersion;
	/** Returns whether a backend may switch to slots. `isDynamic` is set if the existing file has no slots for it. */
	readonly allowsSlots: (isDynamic: boolean) => boolean;
}

/**
 * Completes a template's output. `haproxyServers` cannot see the backend around it, so it returns plain lines. They
 * are replaced here by the form that this backend needs. Nothing in this class affects the running HAProxy.
 */
export class ServerLines {
	/** The reason why HAProxy cannot add servers to a backend. The empty name stands for all backends. */
	readonly refusals = new Map<string, string>();
	/** The backends of the last rendering. */
	rendered: readonly PublishedBackend[] = [];
	/** The last output of the template, before it was completed. */
	output: ConfigFile | undefined;
	readonly #options: Options;
	readonly #warned = new BoundedMap<string, true>({ entriesMax: 1000 });

	constructor(options: Options) {
		this.#options = options;
	}

	/** Returns the backend whose lines `haproxyServers` returns. */
	plainBackend(name: string, service: string): PublishedBackend {
		const options = this.#settings(name).serverLine;
		return this.#backendFor({ name, service, options, form: "dynamic", reserved: new Set() });
	}

	/** Returns the text for the file. Error: `TEMPLATE_EXECUTE`. */
	complete(rendered: string, allCalls: readonly Call[]): string {
		const text = rendered.replace(commentedCallPattern, "$1");
		const calls = indexCalls(
			text === rendered ? allCalls : allCalls.filter(({ lines }) => text.includes(firstLine(lines))),
		);
		const callFor = ({ backend, service }: FoundSection) => (service === undefined ? undefined : calls.get(backend));

		const output = parseConfigFile(text, this.output);
		this.output = output;
		const plain = output.sections.map((section, at) => this.#needsReloads(output, at, callFor(section)));
		const file = plain.includes(true)
			? parseConfigFile(joinFile(output, (section, at) => (plain[at] ? withoutMarkers(section) : section.text)))
			: output;

		const backends = file.sections.map((section, at) => {
			const call = callFor(section);
			return call && this.#fitBackend(file.homes[at] as ProxyLayout, call.service);
		});
		this.rendered = backends.filter((backend) => backend !== undefined);
		if (file.sections.every((section, at) => section.text === backends[at]?.section)) return file.text;
		return joinFile(file, (section, at) => backends[at]?.section ?? section.text);
	}

	/** Reports what is wrong with a section, and returns whether its servers can change only by a reload. */
	#needsReloads(file: ConfigFile, at: number, call: Call | undefined): boolean {
		if (call === undefined) return false;
		if (hasTrailingText(file, at)) this.#objectToTrailingText(call, file.homes[at]?.name);

		if (file.homes[at]?.needsServerCookies && !this.#settings(call.backend).serverLine.includes("cookie")) {
			this.#warnOnce(
				`${call.position()}: sessions are not sticky, because these servers have no cookie; add "dynamic" to the "cookie" line, and a line "dynamic-cookie-key SECRET"`,
			);
		}

		const obstacle = this.#findObstacle(file, at, call);
		if (obstacle !== undefined) this.#warnOnce(`${call.position()}: ${reloadsWarning}: ${obstacle}`);
		return obstacle !== undefined;
	}

	/** Refuses a new mistake in a working backend. Otherwise it only warns, because such a template does work. */
	#objectToTrailingText(call: Call, backend: string | undefined): void {
		const message = `${call.position()}: the text after haproxyServers has no effect; end the line after the call, and put the servers' options into a "default-server" line above it`;
		const { file } = this.#options.disk();
		const at = file.homes.findIndex(({ name }) => name === backend);

		if (at >= 0 && !hasTrailingText(file, at)) throw errorAt(call, message);
		this.#warnOnce(message);
	}

	#findObstacle({ access, homes, sections }: ConfigFile, at: number, call: Call): string | undefined {
		const { config, blocks } = this.#options;
		const home = homes[at] as ProxyLayout;
		if ("problem" in access && config.sockets.length === 0) return access.problem;
		if (!backendNamePattern.test(home.name)) return "haproxyServers is not inside a backend with a plain name";
		if (!isUnchanged(sections[at]?.text ?? "", call.lines)) return "the template changes the result of haproxyServers";

		if (blocks.has(home.name) || blocks.has(call.backend))
			return home.name === call.backend ? undefined : `the lines for "${call.backend}" are in backend ${home.name}`;

		const isShared = homes[at - 1]?.name === home.name || homes[at + 1]?.name === home.name;
		return isShared ? `backend ${home.name} calls haproxyServers twice, but can follow only one service` : undefined;
	}

	/** Returns the backend in the form that behaves in a running HAProxy as it does after a start from the file. */
	#fitBackend(home: ProxyLayout, service: string): PublishedBackend {
		const { name, unmanaged: reserved } = home;
		const { mode, serverLine } = this.#settings(name);
		const reason = mode === "auto" ? this.#findSlotsReason(home, serverLine) : undefined;

		const form = mode === "slots" || reason !== undefined ? "slots" : "dynamic";
		const options = form === "dynamic" && hashesServerIds(home) ? `${stableIdOption} ${serverLine}`.trim() : serverLine;
		const backend = this.#backendFor({ name, service, options, form, reserved });
		backend.slotsReason = reason;
		return backend;
	}

	#findSlotsReason(home: ProxyLayout, serverLine: string): string | undefined {
		const { disk, allowsSlots } = this.#options;
		const formOnDisk = disk().backends.get(home.name)?.spec.form;
		const refusal = this.refusals.get(home.name) ?? this.refusals.get("");
		const reason = findSlotsReason(home) ?? (serverLine ? parseServerOptions(serverLine).slotsReason : undefined);

		if (formOnDisk === "slots") return reason ?? refusal ?? "the configuration file already uses slots";

		// A `default-server` has always meant slots without a block, so here it is an edit that the user will load.
		const isEdited = home.difference !== undefined && this.#options.config.sockets.length === 0;
		return refusal ?? (allowsSlots(disk().file.text !== "" && !isEdited) ? reason : undefined);
	}

	/** Returns the backend for a spec. A new one keeps the names that its instances have in the file on the disk. */
	#backendFor(spec: BackendSpec): PublishedBackend {
		return this.#options.pool.get(spec, () => {
			const { file, backends } = this.#options.disk();
			const previous = backends.get(spec.name);
			if (previous === undefined || (previous.spec.service !== spec.service && spec.form !== "slots")) return [];

			const section = file.sections.find(({ backend }) => backend === spec.name);
			return previous.goal?.servers ?? (section === undefined ? [] : parseSectionServers(section));
		});
	}

	#settings(name: string): HaproxyBackendConfig {
		return this.#options.blocks.get(name) ?? this.#options.config.declared;
	}

	#warnOnce(message: string): void {
		if (!this.#warned.has(message)) this.#options.log.warn(message);
		this.#warned.set(message, true);
	}
}

/** Returns the calls by backend. Error: `TEMPLATE_EXECUTE`. */
function indexCalls(calls: readonly Call[]): ReadonlyMap<string, Call> {
	const byBackend = new Map<string, Call>();
	for (const call of calls) {
		const other = byBackend.get(call.backend) ?? call;
		byBackend.set(call.backend, other);
		if (other.service === call.service) continue;

		throw errorAt(
			call,
			`${call.position()}: haproxyServers: backend ${call.backend} cannot follow ${JSON.stringify(call.service)}, because it already follows ${JSON.stringify(other.service)} (${other.position()}); use "range service" for the second service`,
		);
	}
	return byBackend;
}

function errorAt(call: Call, message: string): DiscoError {
	return Object.assign(new DiscoError("TEMPLATE_EXECUTE", message), { place: call.place?.() });
}

function firstLine(text: string): string {
	return text.slice(0, text.indexOf("\n")).trim();
}

function hasTrailingText({ gaps }: ConfigFile, at: number): boolean {
	return /^[ \t]*[^\s#]/.test(gaps[at + 1] ?? "");
}

/** Returns whether a section is as `haproxyServers` has returned it, apart from its indentation. */
function isUnchanged(section: string, lines: string): boolean {
	return lines.startsWith(section, 1) || lines.replace(/\s+/g, " ").startsWith(section.replace(/\s+/g, " "), 1);
}
