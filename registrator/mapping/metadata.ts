import { groupBy } from "../../lib/collections/group-by.ts";
import { tryParseDurationMs } from "../../lib/duration.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Container } from "../docker/container.ts";

/**
 * The keys that control the registration rather than describe the service. Check settings are recognized by their
 * prefix instead.
 */
export const settingKeys: ReadonlySet<string> = new Set([
	"drain",
	"enable_tag_override",
	"id",
	"ignore",
	"name",
	"network",
	"register",
	"tags",
]);

/** Returns whether a key controls the registration. All other keys become Meta. */
export function isSetting(key: string): boolean {
	return settingKeys.has(key) || key.startsWith("check_");
}

/**
 * The values of `SERVICE_*` for one port of a container. The keys are in lower case, without the prefix and the port.
 */
export interface Metadata {
	readonly values: ReadonlyMap<string, string>;
	/** The keys that were set for specific ports (`SERVICE_80_NAME`), which some rules treat differently. */
	readonly portSpecificKeys: ReadonlySet<string>;
	/** The keys whose values come from labels, which the application cannot read. */
	readonly labelKeys: ReadonlySet<string>;
}

/** The notation in which metadata is written in variables and labels. */
export interface MetadataSpelling {
	/** Prefix of variables and labels, including the underscore: `SERVICE_`. */
	readonly prefix: string;
	/**
	 * The prefix of labels in reverse-DNS notation, including the dot: `disco.service.`. If it is empty, such labels are
	 * not supported.
	 */
	readonly labelPrefix: string;
	/**
	 * Whether lists and ranges of ports (`SERVICE_80,9300-9400_NAME`) and ports with a protocol (`SERVICE_53_UDP_NAME`)
	 * are supported.
	 */
	readonly portSets: boolean;
}

/**
 * Returns the notation to use, given the values of `-prefix`. A value such as `ACME` replaces `SERVICE`, and one such
 * as `com.acme.service` replaces `disco.service`.
 *
 * With `compat`, as in the original registrator, a key can refer only to a single port, and `disco.service` labels are
 * not read. Throws `OPTION_INVALID`.
 */
export function metadataSpelling(prefixes: readonly string[], compat: boolean): MetadataSpelling {
	let prefix = "SERVICE_";
	let labelPrefix = compat ? "" : "disco.service.";

	for (const value of prefixes) {
		const isLabelPrefix = /^[A-Za-z][A-Za-z0-9-]*(\.[A-Za-z0-9-]+)+$/.test(value);
		const isVariablePrefix = /^[A-Za-z][A-Za-z0-9]*(_[A-Za-z0-9]+)*_?$/.test(value);

		if (isLabelPrefix) labelPrefix = `${value}.`;
		else if (isVariablePrefix) prefix = value.endsWith("_") ? value : `${value}_`;
		else {
			throw new DiscoError(
				"OPTION_INVALID",
				`-prefix: "${value}" is not a valid prefix; use a form such as ACME (for ACME_NAME) or com.acme.service (for com.acme.service.name)`,
			);
		}
	}

	return { prefix, labelPrefix, portSets: !compat };
}

/**
 * How specifically a key refers to a port. A higher value overrides a lower one, and on a tie the later key wins.
 *
 * - 0: no port (`SERVICE_NAME`)
 * - 1: several ports (`SERVICE_53,54_NAME`)
 * - 2: several ports and a protocol (`SERVICE_53,54_UDP_NAME`)
 * - 3: one port (`SERVICE_53_NAME`)
 * - 4: one port and a protocol (`SERVICE_53_UDP_NAME`)
 */
type Specificity = 0 | 1 | 2 | 3 | 4;

/** A port to which metadata can refer. */
interface PortReference {
	readonly innerPort: number;
	/** `tcp`, `udp` or `sctp`. */
	readonly protocol: string;
}

/** A `SERVICE_*` variable or label, as the user wrote it. */
export interface WrittenSetting {
	/** Its name as a variable, for messages: `SERVICE_80_NAME`. */
	readonly variable: string;
	/** Its name in lower case, without the prefix: `80_name`. */
	readonly fullKey: string;
	/** Its key in `Metadata`: `name`. */
	readonly key: string;
	/** The ports as written, or undefined if the setting applies to all ports. */
	readonly ports: string | undefined;
	readonly protocol: string | undefined;
	readonly value: string;
	readonly isLabel: boolean;
}

interface PortSetting {
	readonly setting: WrittenSetting;
	readonly name: string;
	readonly specificity: Specificity;
}

/** The `SERVICE_*` variables and labels of one container. They are parsed once, in the constructor. */
export class ContainerMetadata {
	readonly spelling: MetadataSpelling;
	/** All settings, ordered so that later ones override earlier ones. */
	readonly written: readonly WrittenSetting[];
	/**
	 * The names, without the prefix, of the variables that have no `=`. Docker keeps such an entry if the variable was
	 * not set in the shell, or if a Compose list contained `NAME:value` instead of `NAME=value`.
	 */
	readonly withoutValue: readonly string[];
	/** The keys that were set without a port. */
	readonly generalKeys: ReadonlySet<string>;
	readonly #byPort = new Map<string, Metadata>();
	/** The positions in `written`, by the setting's single port. Settings for several or all ports have the key -1. */
	readonly #positions: ReadonlyMap<number, readonly number[]>;

	constructor(container: Container, spelling: MetadataSpelling) {
		const { prefix } = spelling;
		const variables = container.environment.flatMap((each) =>
			each.startsWith(prefix) ? each.slice(prefix.length) : [],
		);

		this.spelling = spelling;
		this.written = [...readVariables(variables, spelling), ...readLabels(container.labels, spelling)];
		this.withoutValue = variables.filter((each) => !each.includes("="));
		this.generalKeys = new Set(this.written.flatMap(({ key, ports }) => (ports === undefined ? key : [])));
		this.#positions = groupBy([...this.written.keys()], (at) => {
			const port = Number(this.written[at]?.ports);
			return Number.isNaN(port) ? -1 : port;
		});
	}

	/**
	 * Returns the metadata of a port. If several settings have the same key, the one that refers to the port most
	 * specifically wins (see `Specificity`). On a tie, a label overrides a variable, even if the label comes from the
	 * image.
	 */
	forPort(innerPort: number, protocol = "tcp"): Metadata {
		const name = `${innerPort}/${protocol}`;
		const metadata = this.#byPort.get(name) ?? this.#merge({ innerPort, protocol });
		this.#byPort.set(name, metadata);
		return metadata;
	}

	/** Returns the settings that apply to a port, in the order of `written`, with their names for that port. */
	settingsFor(port: PortReference): readonly PortSetting[] {
		const positions = [-1, port.innerPort].flatMap((key) => this.#positions.get(key) ?? []);
		return positions
			.sort((a, b) => a - b)
			.flatMap((at) => {
				const setting = this.written[at] as WrittenSetting;
				const { name, specificity } = matchKeyToPort(setting.fullKey, port, this.spelling);
				return name === undefined ? [] : [{ setting, name, specificity }];
			});
	}

	/**
	 * Returns the TCP ports that are listed individually in the settings whose key passes `includesKey`. Ranges are
	 * ignored, because a container usually listens on few of the ports in a range.
	 */
	namedPorts(includesKey: (key: string) => boolean): number[] {
		return this.written.flatMap(({ key, ports = "", protocol = "tcp" }) => {
			if (protocol !== "tcp" || !includesKey(key)) return [];
			return ports.split(",").flatMap((port) => (/^0*[1-9]\d*$/.test(port) ? [Number(port)] : []));
		});
	}

	#merge(port: PortReference): Metadata {
		const winners = new Map<string, PortSetting>();
		for (const each of this.settingsFor(port)) {
			if (each.specificity >= (winners.get(each.name)?.specificity ?? 0)) winners.set(each.name, each);
		}

		const metadata = {
			values: new Map<string, string>(),
			portSpecificKeys: new Set<string>(),
			labelKeys: new Set<string>(),
		};
		for (const [name, { setting, specificity }] of winners) {
			// `portSets` is false only with `-compat`, in which values are used exactly as written.
			metadata.values.set(name, this.spelling.portSets ? cleanValue(name, setting.value) : setting.value);
			if (specificity > 0) metadata.portSpecificKeys.add(name);
			if (setting.isLabel) metadata.labelKeys.add(name);
		}
		return metadata;
	}
}

/** Parses variables whose prefix has already been removed. */
function* readVariables(variables: readonly string[], { prefix }: MetadataSpelling): Iterable<WrittenSetting> {
	for (const variable of variables) {
		const equals = variable.indexOf("=");
		if (equals >= 0)
			yield { ...parseName(variable.slice(0, equals), prefix), value: variable.slice(equals + 1), isLabel: false };
	}
}

function* readLabels(labels: Container["labels"], { prefix, labelPrefix }: MetadataSpelling): Iterable<WrittenSetting> {
	const entries = Object.entries(labels);
	for (const [label, value] of entries) {
		if (label.startsWith(prefix)) yield { ...parseName(label.slice(prefix.length), prefix), value, isLabel: true };
	}

	// `disco.service.5000.check.http` means `SERVICE_5000_CHECK_HTTP`.
	for (const [label, value] of labelPrefix === "" ? [] : entries) {
		if (!label.startsWith(labelPrefix)) continue;
		const name = label.slice(labelPrefix.length).replaceAll(".", "_");
		yield { ...parseName(name, prefix), value, isLabel: true };
	}
}

function parseName(name: string, prefix: string): Omit<WrittenSetting, "value" | "isLabel"> {
	const fullKey = name.toLowerCase();
	const [, ports, protocol, key = fullKey] = portsKeyPattern.exec(fullKey) ?? [];
	return { variable: prefix + fullKey.toUpperCase(), fullKey, key, ports, protocol };
}

/**
 * Strips characters that were added by accident. `docker run --env-file` keeps quotes and Windows carriage returns, and
 * lists in Compose files keep quotes too (`- SERVICE_NAME="web"`). Meta values lose only the carriage return, and
 * commands keep their quotes.
 */
function cleanValue(key: string, value: string): string {
	const text = value.replace(/\r$/, "");
	if (!isSetting(key)) return text;

	const trimmed = text.trim();
	return key === "check_cmd" || key === "check_script"
		? trimmed
		: trimmed.replace(/^"([^"]*)"$|^'([^']*)'$/, "$1$2").trim();
}

/**
 * Returns the value of a key, or undefined if it is missing or empty. The two cases mean the same for every key that
 * controls the registration.
 */
export function metadataValue(metadata: Metadata, key: string): string | undefined {
	return metadata.values.get(key) || undefined;
}

/**
 * Matches a key against a port. Returns the key without its port part (undefined if it is for another port), and how
 * specific the match is.
 */
function matchKeyToPort(
	key: string,
	{ innerPort, protocol }: PortReference,
	{ portSets }: MetadataSpelling,
): { readonly name: string | undefined; readonly specificity: Specificity } {
	if (!portSets) {
		const match = compatPortKeyPattern.exec(key);
		if (match === null) return { name: key, specificity: 0 };
		return { name: match[1] === String(innerPort) ? match[2] : undefined, specificity: 3 };
	}

	const match = portsKeyPattern.exec(key);
	if (match?.[1] === undefined) return { name: key, specificity: 0 };

	const [, ports, keyProtocol, name] = match;
	const matchesPort = includesPort(ports, innerPort) && (keyProtocol === undefined || keyProtocol === protocol);
	const hasSeveralPorts = /\D/.test(ports);
	const withoutProtocol = hasSeveralPorts ? 1 : 3;
	const withProtocol = hasSeveralPorts ? 2 : 4;
	const specificity = keyProtocol === undefined ? withoutProtocol : withProtocol;
	return { name: matchesPort ? name : undefined, specificity };
}

/**
 * Matches a key that starts with one port. As in the original registrator, everything that Go's Atoi accepts as a
 * number counts as a port, even if it has a sign.
 */
const compatPortKeyPattern = /^([+-]?\d{1,18})_(.*)$/s;
/** Matches a key that starts with ports. The groups capture the ports, the protocol and the rest of the key. */
const portsKeyPattern = /^(\d+(?:-\d+)?(?:,\d+(?:-\d+)?)*)_(?:(tcp|udp|sctp)_)?(.*)$/s;

function includesPort(set: string, port: number): boolean {
	return set.split(",").some((part) => {
		const [first, last = first] = part.split("-").map(Number);
		return first !== undefined && last !== undefined && first <= port && port <= last;
	});
}

/** Returns whether a value of `SERVICE_*` means "no": `false`, `no`, `off` or `0`, in upper or lower case. */
export function isOff(value: string | undefined): boolean {
	return value !== undefined && /^(false|no|off|0)$/i.test(value.trim());
}

interface DrainResult {
	/** How long the service drains after its container receives the stop signal. 0 disables draining. */
	readonly drainMs: number;
	readonly warnings: readonly string[];
}

/** Returns the drain time from `SERVICE_DRAIN` (a duration, or `off`), or else from `-drain`. */
export function serviceDrain(metadata: Metadata, drainMs: number): DrainResult {
	const value = metadataValue(metadata, "drain");
	if (value === undefined) return { drainMs, warnings: [] };
	if (isOff(value)) return { drainMs: 0, warnings: [] };

	const configuredMs = tryParseDurationMs(value);
	if (configuredMs !== undefined && configuredMs >= 0) return { drainMs: configuredMs, warnings: [] };
	return {
		drainMs,
		warnings: [`SERVICE_DRAIN is ignored, because "${value}" is invalid; expected a duration such as 10s, or off`],
	};
}
