import { DiscoError } from "../../lib/errors.ts";
import { type Field, field } from "../../lib/hcl/index.ts";
import type { Command } from "../../lib/process/command.ts";
import type { HaproxyBackendLayer, HaproxyLayer } from "./layer.ts";
import { type Rows, to, toFields, toLayer } from "./rows.ts";
import type { HaproxyBackendConfig, HaproxyConfig, SocketAddress, TemplateConfig } from "./types.ts";

const { durationMs, int, text, texts } = field;

/** The default number of slots for a backend that cannot have servers added while HAProxy runs. */
const slotsDefault = 20;
const slotsMax = 10_000;

const backendRows: Rows<HaproxyBackendLayer> = {
	service: to("service", text),
	mode: to("mode", text),
	slots: to("slots", int),
	server_line: to("serverLine", text),
	slow_start: to("slowStartMs", durationMs),
	empty_hold: to("emptyHoldMs", durationMs),
};

const backendsField: Field<readonly HaproxyBackendLayer[]> = {
	decode: (entries, path) =>
		field
			.labelled(toFields(backendRows))
			.decode(entries, path)
			.map(({ label, content }) => ({ ...toLayer(backendRows, content), name: label })),
};

/** Returns the field that decodes any number of `haproxy { }` blocks. */
export function haproxyBlocks(command: Field<Command>): Field<readonly HaproxyLayer[]> {
	const block: Rows<HaproxyLayer> = {
		socket: to("sockets", texts),
		config: to("file", text),
		reload: to("reload", command),
		reload_timeout: to("reloadTimeoutMs", durationMs),
		backend: to("backends", backendsField),
		poll: to("pollMs", durationMs),
		timeout: to("timeoutMs", durationMs),
	};
	return {
		decode: (entries, path) =>
			field
				.blocks(toFields(block))
				.decode(entries, path)
				.map((each) => toLayer(block, each)),
	};
}

/** Validates the `haproxy` blocks and fills in their defaults. Error: `CONFIG_VALUE_INVALID`. */
export function haproxyConfigs(layers: readonly HaproxyLayer[]): readonly HaproxyConfig[] {
	const configs = layers.map(haproxyConfig);

	const names = configs.flatMap((config) => config.backends.map(({ name }) => name));
	const duplicate = names.find((name, position) => names.indexOf(name) < position);
	if (duplicate !== undefined) {
		throw invalid(
			`haproxy.backend "${duplicate}": is defined twice; to give several HAProxy instances the same backends, use one block with socket = ["...", "..."]`,
		);
	}
	return configs;
}

function haproxyConfig(layer: HaproxyLayer): HaproxyConfig {
	const sockets = (layer.sockets ?? []).map(parseSocket);
	if (sockets.length === 0) {
		throw invalid(
			'haproxy.socket: is missing; specify the path of "stats socket" from HAProxy\'s configuration, or HOST:PORT',
		);
	}

	const backends = (layer.backends ?? []).map(backendConfig);
	if (backends.length === 0 && layer.file === undefined) {
		throw invalid('haproxy: has no backend; add one, as in backend "api" { service = "api" }');
	}
	if (layer.reload !== undefined && layer.file === undefined) {
		throw invalid(
			"haproxy.reload: requires haproxy.config, the destination of the template that writes HAProxy's configuration",
		);
	}

	return withDefaults(layer, sockets, backends);
}

/** Returns the settings for a destination that has no `haproxy` block. Its socket is not known yet. */
export function defaultHaproxyConfig(file: string): HaproxyConfig {
	return withDefaults({ file }, [], []);
}

function withDefaults(
	layer: HaproxyLayer,
	sockets: readonly SocketAddress[],
	backends: readonly HaproxyBackendConfig[],
): HaproxyConfig {
	return {
		sockets,
		file: layer.file,
		reload: layer.reload,
		reloadTimeoutMs: layer.reloadTimeoutMs ?? 30_000,
		backends,
		// Backends that a template declares have no block of their own, so they use the first backend's settings, or the
		// defaults.
		declared: backends[0] ?? backendConfig({ name: "declared" }),
		pollMs: atLeast(layer.pollMs ?? 1_000, 50, "haproxy.poll"),
		timeoutMs: atLeast(layer.timeoutMs ?? 2_000, 10, "haproxy.timeout"),
	};
}

/**
 * Sets the `reload` command of each block as the command of the template that writes the block's file. Error:
 * `CONFIG_VALUE_INVALID`.
 */
export function withReloads(
	templates: readonly TemplateConfig[],
	configs: readonly HaproxyConfig[],
): readonly TemplateConfig[] {
	return configs.reduce((current, { file, reload, reloadTimeoutMs }) => {
		if (file === undefined || reload === undefined) return current;

		const writer = current.find(({ destination }) => destination === file);
		if (writer === undefined)
			throw invalid(`haproxy.config: "${file}" must be the destination of a template that is not in a group`);
		if (writer.command !== undefined) {
			throw invalid(
				`haproxy.reload: the template for "${file}" already has a command; remove either that command or haproxy.reload`,
			);
		}

		const reloading = { ...writer, command: reload, commandTimeoutMs: reloadTimeoutMs };
		return current.map((template) => (template === writer ? reloading : template));
	}, templates);
}

function parseSocket(socket: string): SocketAddress {
	if (socket.startsWith("/")) return { path: socket };
	const match = /^(?:\[(?<v6>[^\]]+)\]|(?<host>[^:/]+)):(?<port>\d{1,5})$/.exec(socket);
	const port = Number(match?.groups?.["port"] ?? 0);
	const host = match?.groups?.["v6"] ?? match?.groups?.["host"];
	if (host === undefined || port < 1 || port > 65_535) {
		throw invalid(`haproxy.socket: "${socket}" is neither a path such as /run/haproxy.sock nor HOST:PORT`);
	}
	return { host, port };
}

function backendConfig(layer: HaproxyBackendLayer): HaproxyBackendConfig {
	const name = layer.name ?? "";
	const path = `haproxy.backend "${name}"`;
	if (!/^[A-Za-z0-9_.:-]+$/.test(name)) {
		throw invalid(`${path}: a backend name may only contain letters, digits, "-", "_", "." and ":"`);
	}

	const mode = layer.mode ?? "auto";
	if (mode !== "auto" && mode !== "dynamic" && mode !== "slots") {
		throw invalid(`${path}.mode: unknown mode "${mode}"; use "auto", "dynamic" or "slots"`);
	}

	const slots = layer.slots ?? slotsDefault;
	if (slots < 1 || slots > slotsMax) throw invalid(`${path}.slots: ${slots} is not a number from 1 to ${slotsMax}`);

	// These options are also sent to HAProxy's socket, where ";" or a newline would start another command. In the file,
	// "#" would start a comment.
	const line = (layer.serverLine ?? "").trim();
	const forbidden = /[;#\n\r]/.exec(line)?.[0];
	if (forbidden !== undefined) {
		throw invalid(
			`${path}.server_line: ${JSON.stringify(forbidden)} is not allowed; specify only options, as on a server line`,
		);
	}
	const managedOption = /(?:^|\s)(weight|disabled|enabled)(?=\s|$)/.exec(line)?.[1];
	if (managedOption !== undefined) {
		throw invalid(`${path}.server_line: "${managedOption}" is set from the catalog; remove it`);
	}

	const hasSlowStart = layer.slowStartMs !== undefined && layer.slowStartMs !== 0;
	const slowStart = hasSlowStart ? `slowstart ${layer.slowStartMs}ms` : "";
	return {
		name,
		service: layer.service ?? name,
		mode,
		slots,
		serverLine: [line, slowStart].filter((part) => part !== "").join(" "),
		emptyHoldMs: layer.emptyHoldMs ?? 60_000,
	};
}

function atLeast(value: number, minimum: number, path: string): number {
	if (value < minimum) throw invalid(`${path}: ${value}ms is too short; use at least ${minimum}ms`);
	return value;
}

function invalid(message: string): DiscoError {
	return new DiscoError("CONFIG_VALUE_INVALID", message);
}
