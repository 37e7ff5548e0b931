import { DiscoError } from "../lib/errors.ts";
import { type LogFormat, type LogLevel, logLevels, parseLogFormat, parseLogLevel } from "../lib/log/index.ts";
import { tryParseListenAddress } from "../lib/net/listen-address.ts";
import { type FlagGroups, groupedFlagsHelp } from "../lib/options/flag-groups.ts";
import { type FlagSpecs, parseFlags } from "../lib/options/flags.ts";
import { type LabelDialect, parseDialects, parseTraefikSettings, type TraefikSettings } from "./importers/index.ts";
import { type MetadataSpelling, metadataSpelling } from "./mapping/metadata.ts";
import { type ContainerPattern, parsePattern } from "./mapping/selection.ts";
import { parseSource, type SourceOption } from "./sources/source-option.ts";
import type { DeregistrationPolicy } from "./sync/deregistration.ts";

export const flagSpecs = {
	ip: { kind: "string", usage: "Address to register for all services with published ports" },
	internal: {
		kind: "bool",
		usage: "Register the containers' own addresses and ports, whether or not they are published",
	},
	explicit: {
		kind: "bool",
		usage: "Register only services that have a SERVICE_NAME, a SERVICE_<port>_NAME or a route",
	},
	labels: {
		kind: "string",
		usage: "Translate the labels of other load balancers into routes: nginx-proxy, traefik, or both (comma-separated)",
		placeholder: "names",
	},
	useIpFromLabel: { kind: "string", usage: "Read the service address from this container label", placeholder: "label" },
	network: {
		kind: "string",
		usage: "Register containers on this network with their address and port on that network",
		placeholder: "name",
	},
	"join-networks": {
		kind: "bool",
		usage:
			"With -internal: attach the load balancer container that runs the registrator to the networks of routed containers",
	},
	docker: {
		kind: "list",
		usage:
			"Docker host to use instead of DOCKER_HOST: ADDRESS, or NAME=ADDRESS to prefix its service IDs with NAME. Can be repeated",
		placeholder: "address",
	},
	source: {
		kind: "string",
		usage:
			"Source of services: docker (default), compose=FILE, systemd[=PATTERN], dir=PATH (JSON files) or exec=COMMAND (prints JSON)",
		placeholder: "source",
	},
	prefix: {
		kind: "list",
		usage: "Prefix to use instead of SERVICE, such as ACME (for ACME_NAME), or a label prefix such as com.acme.service",
		placeholder: "prefix",
	},
	only: {
		kind: "list",
		usage: "Register only containers that match image=GLOB, name=GLOB, label=KEY or label=KEY=GLOB",
	},
	exclude: { kind: "list", usage: "Skip containers that match image=GLOB, name=GLOB, label=KEY or label=KEY=GLOB" },
	tags: {
		kind: "string",
		usage: "Tags for all services: a comma-separated list, or a Go template applied to the output of docker inspect",
	},
	deregister: {
		kind: "string",
		usage: "When to remove services: always, or on-success to keep the services of failed containers",
		placeholder: "when",
	},
	cleanup: {
		kind: "bool",
		usage: "With -compat: remove entries that earlier runs left behind, at startup and on each resync",
	},
	resync: {
		kind: "int",
		usage: "Register everything again after this many seconds (default: 0, never)",
		placeholder: "seconds",
	},
	ttl: { kind: "int", usage: "Seconds until an entry expires (etcd and skydns2 only)", placeholder: "seconds" },
	"ttl-refresh": { kind: "int", usage: "Seconds between refreshes of expiring entries", placeholder: "seconds" },
	"retry-attempts": {
		kind: "int",
		usage:
			"How many times to retry reaching the registry at startup; -1 means no limit (default: -1, or 0 with -once, diff or -compat)",
		placeholder: "number",
	},
	"retry-interval": {
		kind: "int",
		usage: "Milliseconds between attempts to reach the registry at startup (default: 2000)",
		placeholder: "ms",
	},
	drain: {
		kind: "duration",
		usage:
			"How long services drain after their container gets its stop signal; 0 disables draining (default: 10s, or 0 with -compat)",
		placeholder: "time",
	},
	once: { kind: "bool", usage: "Update the registry once, then exit" },
	dry: { kind: "bool", usage: "Write nothing to the registry; log what would be written" },
	"token-file": {
		kind: "string",
		usage: "File containing the agent's ACL token; reloaded when it changes (default: CONSUL_HTTP_TOKEN_FILE)",
		placeholder: "path",
	},
	http: {
		kind: "string",
		usage: "Serve /health, /ready, /metrics and /state at HOST:PORT; HOST defaults to 127.0.0.1",
		placeholder: "address",
	},
	owner: { kind: "string", usage: "First part of each service ID (default: the host name)", placeholder: "name" },
	"log-level": {
		kind: "string",
		usage: "Log level: trace, debug, info, warn or error (default: info)",
		placeholder: "level",
	},
	"log-format": {
		kind: "string",
		usage: "Log format: text, json, or ecs for Elasticsearch and Loki (default: text)",
		placeholder: "format",
	},
	compat: { kind: "bool", usage: "Behave exactly like the original registrator (same as DISCO_COMPAT=1)" },
} as const satisfies FlagSpecs;

const helpGroups: FlagGroups<typeof flagSpecs> = {
	"Common options": ["ip", "internal", "explicit", "labels", "tags", "token-file", "once", "dry"],
	"Source options": ["docker", "source", "only", "exclude", "prefix"],
	"Network options": ["network", "join-networks", "useIpFromLabel"],
	"Registry options": ["owner", "drain", "deregister", "cleanup", "resync", "ttl*", "retry-*"],
	"Logging and monitoring options": ["http", "log-*"],
};

/** Docker's default grace period between the stop signal and SIGKILL. */
const drainMsDefault = 10_000;

/** The validated command line, with all times in milliseconds unless a name says otherwise. */
export interface Options {
	/** Whether to behave exactly like the original registrator (gliderlabs/registrator), including its bugs. */
	readonly compat: boolean;
	readonly uri: string;
	readonly ip: string;
	readonly internal: boolean;
	readonly explicit: boolean;
	/** The container label that holds the service's address (`-useIpFromLabel`), or empty for none. */
	readonly addressLabel: string;
	/** The preferred network (`-network`), or empty for none. */
	readonly network: string;
	readonly joinsNetworks: boolean;
	/** The values of `-docker`; if empty, `DOCKER_HOST` or the usual socket is used. */
	readonly dockerHosts: readonly string[];
	readonly source: SourceOption;
	/** The prefixes of the variables and labels that describe services (`-prefix`). */
	readonly spelling: MetadataSpelling;
	/** The other load balancers whose labels are translated into routes (`-labels`). */
	readonly dialects: readonly LabelDialect[];
	readonly traefik: TraefikSettings;
	readonly only: readonly ContainerPattern[];
	readonly exclude: readonly ContainerPattern[];
	readonly tags: string;
	readonly deregistration: DeregistrationPolicy;
	readonly cleanup: boolean;
	readonly resyncMs: number;
	/** The time after which entries expire, or 0 for never. */
	readonly ttlSeconds: number;
	readonly ttlRefreshMs: number;
	readonly retry: { readonly attempts: number; readonly intervalMs: number };
	/** The default drain time, or 0 to disable draining. */
	readonly drainMs: number;
	readonly once: boolean;
	readonly dry: boolean;
	/** If empty, the token comes from the environment. */
	readonly tokenFile: string;
	/** The listen address of the status server, or empty to disable it. */
	readonly http: string;
	/** The first part of each service ID. If empty, the host name is used. */
	readonly owner: string;
	readonly logLevel: LogLevel;
	readonly logFormat: LogFormat;
}

type CommandLine =
	| { readonly kind: "run" | "diff"; readonly options: Options }
	| { readonly kind: "help" }
	| { readonly kind: "version" };

const addressAdvice = "pass the agent's address as the registry URI, such as consul://127.0.0.1:8500";
const tokenAdvice = "use -token-file, or set CONSUL_HTTP_TOKEN";

/** The options of our other programs that the registrator receives in another way. */
const flagAdvice = new Map([
	["http-addr", addressAdvice],
	["consul-addr", addressAdvice],
	["token", tokenAdvice],
	["consul-token", tokenAdvice],
]);

export function helpText(): string {
	return `Usage: disco-registrator [options] <registry URI>
       disco-registrator diff [options] <registry URI>

Registers the Docker containers of this host as services, and removes them when the containers
stop. "diff" prints what would change (+ missing, - left over, ~ changed), and exits with 3 if
there are any changes.

  disco-registrator consul://127.0.0.1:8500

Registry URIs:
  consul://HOST:PORT           services of a disco or Consul agent; also consul-tls://HOST:PORT
                               and consul-unix:///SOCKET
  consulkv://HOST:PORT/PREFIX  keys in its KV store; also consulkv-unix:///SOCKET:/PREFIX
  etcd://HOST:PORT/PATH        keys in etcd; etcd2:// or etcd3:// selects the API version
  skydns2://HOST:PORT/DOMAIN   keys in etcd for SkyDNS or CoreDNS
  zookeeper://HOST:PORT/PATH   nodes in ZooKeeper

DOCKER_HOST or DOCKER_CONTEXT selects the Docker engine (default: /var/run/docker.sock, or else the
current Docker context). With DISCO_REGISTRATOR_WAIT_FOR_DOCKER=true, the registrator waits for an
engine that is unavailable at startup instead of exiting.

${groupedFlagsHelp(flagSpecs, helpGroups)}
`;
}

/**
 * Parses the command line. Throws `FLAG_*` or `USAGE` for a malformed command line (exit status 2, as in the original
 * registrator), and `OPTION_INVALID` for an invalid value (exit status 1).
 *
 * As in the original registrator, `--version` works only if there are no other arguments, except for `-compat`.
 */
export function parseCommandLine(
	args: readonly string[],
	environment: Readonly<Record<string, string | undefined>>,
): CommandLine {
	if (isVersionRequest(args)) return { kind: "version" };

	const isDiff = args[0] === "diff";
	const {
		values,
		rest: positionals,
		help,
	} = parseFlags(isDiff ? args.slice(1) : args, flagSpecs, { advice: flagAdvice });
	if (help) return { kind: "help" };

	const uri = requireRegistryUri(positionals);

	const compat = values.compat ?? environment["DISCO_COMPAT"] === "1";
	const once = values.once ?? false;
	if (once && /^zookeeper:/i.test(uri)) {
		throw invalidOptionError(
			"-once cannot be used with zookeeper://, whose entries last only while the registrator runs; remove -once",
		);
	}

	const joinsNetworks = values["join-networks"] ?? false;
	const isOneEngine = (values.source ?? "docker") === "docker" && (values.docker ?? []).length < 2;
	const hasConflictingMode = compat || once || isDiff || values.dry === true;
	if (joinsNetworks && (values.internal !== true || !isOneEngine || hasConflictingMode)) {
		throw invalidOptionError(
			"-join-networks needs -internal and one Docker host, and does not work with -compat, -once, -dry or diff",
		);
	}

	const ttlSeconds = values.ttl ?? 0;
	const ttlRefreshSeconds = values["ttl-refresh"] ?? 0;
	checkTtl(ttlSeconds, ttlRefreshSeconds);

	return {
		kind: isDiff ? "diff" : "run",
		options: Object.freeze({
			compat,
			uri,
			ip: values.ip ?? "",
			internal: values.internal ?? false,
			explicit: values.explicit ?? false,
			addressLabel: values.useIpFromLabel ?? "",
			network: values.network ?? "",
			joinsNetworks,
			dockerHosts: validateDockerHosts(values),
			source: parseSource(values.source ?? "docker"),
			spelling: metadataSpelling(values.prefix ?? [], compat),
			dialects: parseLabelsOption(values.labels ?? "", compat),
			traefik: parseTraefikSettings(environment),
			only: (values.only ?? []).map((text) => parsePattern("only", text)),
			exclude: (values.exclude ?? []).map((text) => parsePattern("exclude", text)),
			tags: values.tags ?? "",
			deregistration: parseDeregistrationPolicy(values.deregister ?? "always"),
			cleanup: values.cleanup ?? false,
			// The original registrator treats a negative value as 0.
			resyncMs: requireNonNegative("resync", compat ? Math.max(0, values.resync ?? 0) : (values.resync ?? 0)) * 1000,
			ttlSeconds,
			ttlRefreshMs: ttlRefreshSeconds * 1000,
			retry: {
				attempts: values["retry-attempts"] ?? (compat || once || isDiff ? 0 : -1),
				intervalMs: requirePositive("retry-interval", values["retry-interval"] ?? 2000),
			},
			drainMs: requireNonNegative("drain", values.drain ?? (compat ? 0 : drainMsDefault)),
			once,
			dry: values.dry ?? false,
			tokenFile: values["token-file"] ?? "",
			http: validateStatusAddress(values.http ?? ""),
			owner: validateOwner(values.owner ?? ""),
			logLevel: parseLogLevelOption(values["log-level"] ?? "info"),
			logFormat: parseLogFormat(values["log-format"] ?? "text", "-log-format"),
		}),
	};
}

function isVersionRequest(args: readonly string[]): boolean {
	const argsWithoutCompat = args.filter((arg) => !/^--?compat(=|$)/.test(arg));
	return argsWithoutCompat.length === 1 && argsWithoutCompat[0] === "--version";
}

/** Returns the registry URI, which must be the only positional argument. Error: `USAGE`. */
function requireRegistryUri(positionals: readonly string[]): string {
	const [uri] = positionals;
	if (uri === undefined) {
		throw new DiscoError(
			"USAGE",
			"the registry URI is missing; for example, run disco-registrator consul://127.0.0.1:8500",
		);
	}
	if (positionals.length > 1) {
		throw new DiscoError(
			"USAGE",
			`unexpected argument "${positionals[1]}"; put the options first, followed by one registry URI`,
		);
	}
	return uri;
}

/** Returns a warning for each option that is accepted, as in the original registrator, but has no effect. */
export function ignoredOptionWarnings({ compat, uri, ttlSeconds, tokenFile }: Options): readonly string[] {
	if (compat) return [];

	const warnings: string[] = [];
	if (ttlSeconds > 0 && !/^(?:etcd|skydns)/i.test(uri))
		warnings.push("-ttl and -ttl-refresh are ignored, because only the entries of etcd:// and skydns2:// expire");
	if (tokenFile !== "" && !/^consul/i.test(uri))
		warnings.push("-token-file is ignored, because only consul:// and consulkv:// use a token");
	return warnings;
}

function checkTtl(ttlSeconds: number, refreshSeconds: number): void {
	if (ttlSeconds === 0 && refreshSeconds === 0) return;
	if (ttlSeconds > refreshSeconds && refreshSeconds > 0) return;
	throw invalidOptionError(
		`invalid combination of -ttl ${ttlSeconds} and -ttl-refresh ${refreshSeconds}: both must be set, and -ttl must be greater than -ttl-refresh`,
	);
}

function validateDockerHosts(values: {
	readonly docker?: readonly string[];
	readonly source?: string;
	readonly ip?: string;
}): readonly string[] {
	const { docker = [], source = "docker", ip = "" } = values;
	if (docker.length > 0 && source !== "docker")
		throw invalidOptionError(`-docker cannot be used with -source ${source}; use only one of them`);
	if (docker.length > 1 && ip !== "") {
		throw invalidOptionError(
			`-ip ${ip} cannot be used with ${docker.length} -docker options, because each Docker host has its own address; remove -ip`,
		);
	}
	return docker;
}

function parseLabelsOption(text: string, compat: boolean): readonly LabelDialect[] {
	if (compat && text !== "")
		throw invalidOptionError(
			"-labels cannot be used with -compat, because the original registrator has no routes; remove -compat",
		);
	return parseDialects(text);
}

function parseDeregistrationPolicy(text: string): DeregistrationPolicy {
	if (text === "always" || text === "on-success") return text;
	throw invalidOptionError(`-deregister: invalid value "${text}"; expected always or on-success`);
}

function validateOwner(text: string): string {
	if (!text.includes(":")) return text;
	throw invalidOptionError(`-owner: "${text}" must not contain a colon, which separates the parts of a service ID`);
}

function validateStatusAddress(text: string): string {
	if (text !== "") parseStatusAddress(text);
	return text;
}

function parseLogLevelOption(text: string): LogLevel {
	const level = parseLogLevel(text);
	if (level === undefined)
		throw invalidOptionError(`-log-level: invalid value "${text}"; expected one of ${logLevels.join(", ")}`);
	return level;
}

function requirePositive(name: string, value: number): number {
	if (value > 0) return value;
	throw invalidOptionError(`-${name}: must be greater than 0 (got ${value})`);
}

function requireNonNegative(name: string, value: number): number {
	if (value >= 0) return value;
	throw invalidOptionError(`-${name}: must not be negative (got ${value})`);
}

function invalidOptionError(message: string): DiscoError {
	return new DiscoError("OPTION_INVALID", message);
}

/** Parses the address of the status server. Error: `OPTION_INVALID`. */
export function parseStatusAddress(text: string): { readonly host: string; readonly port: number } {
	const address = tryParseListenAddress(text);
	if (address !== undefined) return address;
	throw new DiscoError(
		"OPTION_INVALID",
		`-http: "${text}" is not a valid address; use a form such as :9099 or 0.0.0.0:9099`,
	);
}
