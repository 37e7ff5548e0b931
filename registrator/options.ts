import { DiscoError } from "../lib/errors.ts";
import { type LogFormat, type LogLevel, logLevels, parseLogFormat, parseLogLevel } from "../lib/log/index.ts";
import { tryParseListenAddress } from "../lib/net/listen-address.ts";
import { type FlagSpecs, flagsHelp, parseFlags } from "../lib/options/flags.ts";
import { type LabelDialect, parseDialects, type TraefikSettings, traefikSettings } from "./mapping/labels/index.ts";
import { type MetadataSpelling, metadataSpelling } from "./mapping/metadata.ts";
import { type ContainerPattern, parsePattern } from "./mapping/selection.ts";
import { parseSource, type SourceOption } from "./sources/source-option.ts";
import type { DeregistrationPolicy } from "./sync/deregistration.ts";

const specs = {
	ip: { kind: "string", usage: "Address for all services with published ports" },
	internal: { kind: "bool", usage: "Register the containers' own addresses and ports, published or not" },
	explicit: {
		kind: "bool",
		usage: "Register only services that have a SERVICE_NAME, a SERVICE_<port>_NAME or a route",
	},
	labels: {
		kind: "string",
		usage: "Translate the labels of other load balancers into routes: nginx-proxy, traefik, or both with a comma",
		placeholder: "names",
	},
	useIpFromLabel: { kind: "string", usage: "Take the address from this label of the container", placeholder: "label" },
	network: {
		kind: "string",
		usage: "Register containers that are in this network with their own address and port there",
		placeholder: "name",
	},
	"join-networks": {
		kind: "bool",
		usage:
			"With -internal: connect the load balancer in which the registrator runs to the networks of routed containers",
	},
	docker: {
		kind: "list",
		usage:
			"Docker host instead of DOCKER_HOST: ADDRESS, or NAME=ADDRESS to begin the IDs of its services with NAME. May be repeated",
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
		usage: "With ACME, read ACME_NAME instead of SERVICE_NAME; with com.acme.service, read labels that begin with it",
		placeholder: "prefix",
	},
	only: {
		kind: "list",
		usage: "Register only containers that match image=GLOB, name=GLOB, label=KEY or label=KEY=GLOB",
	},
	exclude: { kind: "list", usage: "Skip containers that match one of these patterns" },
	tags: {
		kind: "string",
		usage: "Tags for all services: a list with commas, or a Go template over the output of docker inspect",
	},
	deregister: {
		kind: "string",
		usage: "Remove services always, or only on-success, which keeps the services of failed containers",
		placeholder: "when",
	},
	cleanup: {
		kind: "bool",
		usage: "With -compat: remove entries that earlier runs left behind, at the start and at each resync",
	},
	resync: {
		kind: "int",
		usage: "Register everything again after this many seconds (default: 0, never)",
		placeholder: "seconds",
	},
	ttl: { kind: "int", usage: "Seconds until an entry expires (etcd and skydns2 only)", placeholder: "seconds" },
	"ttl-refresh": { kind: "int", usage: "Seconds between two refreshes of expiring entries", placeholder: "seconds" },
	"retry-attempts": {
		kind: "int",
		usage: "Retries to reach the registry at the start; -1: no limit (default: -1; with -once, diff or -compat: 0)",
		placeholder: "number",
	},
	"retry-interval": { kind: "int", usage: "Milliseconds between these retries (default: 2000)", placeholder: "ms" },
	drain: {
		kind: "duration",
		usage:
			"Time that services drain after the stop signal of their container; 0: no draining (default: 10s; with -compat: 0)",
		placeholder: "time",
	},
	once: { kind: "bool", usage: "Update the registry once, then exit" },
	dry: { kind: "bool", usage: "Write nothing to the registry; log what would be written" },
	"token-file": {
		kind: "string",
		usage: "File with the agent's ACL token, which is read again when it changes (default: CONSUL_HTTP_TOKEN_FILE)",
		placeholder: "path",
	},
	http: {
		kind: "string",
		usage: "Serve /health, /ready, /metrics and /state at HOST:PORT; without HOST only on 127.0.0.1",
		placeholder: "address",
	},
	owner: { kind: "string", usage: "First part of the services' IDs (default: the host's name)", placeholder: "name" },
	"log-level": { kind: "string", usage: "trace, debug, info, warn or error (default: info)", placeholder: "level" },
	"log-format": {
		kind: "string",
		usage: "Format of log lines: text, json or ecs (for Elasticsearch and Loki; default: text)",
		placeholder: "format",
	},
	compat: { kind: "bool", usage: "Behave exactly like the original registrator; also DISCO_COMPAT=1" },
} as const satisfies FlagSpecs;

/** The time that Docker waits by default between the stop signal and SIGKILL. */
const drainMsDefault = 10_000;

/** The validated command line, with all times in milliseconds unless a name says otherwise. */
export interface Options {
	readonly compat: boolean;
	readonly uri: string;
	readonly ip: string;
	readonly internal: boolean;
	readonly explicit: boolean;
	readonly addressLabel: string;
	/** Preferred network (`-network`); empty: none. */
	readonly network: string;
	readonly joinsNetworks: boolean;
	/** The values of `-docker`; if empty, `DOCKER_HOST` or the usual socket is used. */
	readonly dockerHosts: readonly string[];
	readonly source: SourceOption;
	readonly spelling: MetadataSpelling;
	readonly dialects: readonly LabelDialect[];
	readonly traefik: TraefikSettings;
	readonly only: readonly ContainerPattern[];
	readonly exclude: readonly ContainerPattern[];
	readonly tags: string;
	readonly deregistration: DeregistrationPolicy;
	readonly cleanup: boolean;
	readonly resyncMs: number;
	/** Time after which entries expire; 0: never. */
	readonly ttlSeconds: number;
	readonly ttlRefreshMs: number;
	readonly retry: { readonly attempts: number; readonly intervalMs: number };
	/** Default draining time; 0: services do not drain. */
	readonly drainMs: number;
	readonly once: boolean;
	readonly dry: boolean;
	/** Empty: the environment has the token. */
	readonly tokenFile: string;
	/** Listen address of the status server; empty: none. */
	readonly http: string;
	/** First part of the services' ids; empty: the host's name. */
	readonly owner: string;
	readonly logLevel: LogLevel;
	readonly logFormat: LogFormat;
}

type CommandLine =
	| { readonly kind: "run" | "diff"; readonly options: Options }
	| { readonly kind: "help" }
	| { readonly kind: "version" };

/** Returns the help text. */
export function helpText(): string {
	return `Usage: disco-registrator [options] <registry URI>
       disco-registrator diff [options] <registry URI>

Registers the Docker containers of this host as services, and removes them when the containers end.
"diff" prints what would change (+ missing, - left over, ~ changed), and exits with 3 if anything would.

  disco-registrator consul://127.0.0.1:8500

Registry URIs:
  consul://HOST:PORT           services of a disco or Consul agent; also consul-tls://HOST:PORT and consul-unix:///SOCKET
  consulkv://HOST:PORT/PREFIX  keys in its KV store; also consulkv-unix:///SOCKET:/PREFIX
  etcd://HOST:PORT/PATH        keys in etcd; etcd2:// or etcd3:// selects the version of its API
  skydns2://HOST:PORT/DOMAIN   keys in etcd for SkyDNS or CoreDNS
  zookeeper://HOST:PORT/PATH   nodes in ZooKeeper

DOCKER_HOST or DOCKER_CONTEXT selects the Docker engine (default: /var/run/docker.sock, or else the current Docker context).
With DISCO_REGISTRATOR_WAIT_FOR_DOCKER=true, it waits for an engine that is missing at the start, instead of exiting.

Options:
${flagsHelp(specs)}
`;
}

/**
 * Reads the command line. Errors: `FLAG_*` and `USAGE` (in the original registrator exit status 2), `OPTION_INVALID` (1).
 *
 * As in the original registrator, `--version` has an effect only without other arguments (except `-compat`).
 */
export function parseCommandLine(
	args: readonly string[],
	environment: Readonly<Record<string, string | undefined>>,
): CommandLine {
	const alone = args.filter((arg) => !/^--?compat(=|$)/.test(arg));
	if (alone.length === 1 && alone[0] === "--version") return { kind: "version" };
	const isDiff = args[0] === "diff";
	const { values, rest, help } = parseFlags(isDiff ? args.slice(1) : args, specs);
	if (help) return { kind: "help" };
	const [uri] = rest;
	if (uri === undefined) {
		throw new DiscoError("USAGE", "the registry URI is missing; write disco-registrator consul://127.0.0.1:8500");
	}
	if (rest.length > 1) {
		throw new DiscoError("USAGE", `unexpected argument "${rest[1]}": write the options first, then one registry URI`);
	}
	const compat = values.compat ?? environment["DISCO_COMPAT"] === "1";
	const once = values.once ?? false;
	if (once && /^zookeeper:/i.test(uri)) {
		throw invalid("-once with zookeeper://: its entries last only as long as the registrator runs; leave -once out");
	}
	const joinsNetworks = values["join-networks"] ?? false;
	const isOneEngine = (values.source ?? "docker") === "docker" && (values.docker ?? []).length < 2;
	if (joinsNetworks && (values.internal !== true || !isOneEngine || compat || once || isDiff || values.dry === true)) {
		throw invalid(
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
			dockerHosts: dockerHosts(values),
			source: parseSource(values.source ?? "docker"),
			spelling: metadataSpelling(values.prefix ?? [], compat),
			dialects: dialects(values.labels ?? "", compat),
			traefik: traefikSettings(environment),
			only: (values.only ?? []).map((text) => parsePattern("only", text)),
			exclude: (values.exclude ?? []).map((text) => parsePattern("exclude", text)),
			tags: values.tags ?? "",
			deregistration: deregistrationPolicy(values.deregister ?? "always"),
			cleanup: values.cleanup ?? false,
			// The original registrator treats a negative value as 0.
			resyncMs: notNegative("resync", compat ? Math.max(0, values.resync ?? 0) : (values.resync ?? 0)) * 1000,
			ttlSeconds,
			ttlRefreshMs: ttlRefreshSeconds * 1000,
			retry: {
				attempts: values["retry-attempts"] ?? (compat || once || isDiff ? 0 : -1),
				intervalMs: positive("retry-interval", values["retry-interval"] ?? 2000),
			},
			drainMs: notNegative("drain", values.drain ?? (compat ? 0 : drainMsDefault)),
			once,
			dry: values.dry ?? false,
			tokenFile: values["token-file"] ?? "",
			http: statusAddress(values.http ?? ""),
			owner: ownerName(values.owner ?? ""),
			logLevel: logLevel(values["log-level"] ?? "info"),
			logFormat: parseLogFormat(values["log-format"] ?? "text", "-log-format"),
		}),
	};
}

/** Returns a warning for each option that is accepted, as in the original registrator, but has no effect. */
export function unusedOptions({ compat, uri, ttlSeconds, tokenFile }: Options): readonly string[] {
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
	throw invalid(
		`-ttl ${ttlSeconds} with -ttl-refresh ${refreshSeconds}: give both, and a -ttl that is greater than -ttl-refresh`,
	);
}

function dockerHosts(values: {
	readonly docker?: readonly string[];
	readonly source?: string;
	readonly ip?: string;
}): readonly string[] {
	const { docker = [], source = "docker", ip = "" } = values;
	if (docker.length > 0 && source !== "docker") throw invalid(`-docker with -source ${source}: use only one of them`);
	if (docker.length > 1 && ip !== "") {
		throw invalid(`-ip ${ip} with ${docker.length} times -docker: each Docker host has its own address; leave -ip out`);
	}
	return docker;
}

function dialects(text: string, compat: boolean): readonly LabelDialect[] {
	if (compat && text !== "")
		throw invalid("-labels with -compat: the original registrator has no routes; leave -compat out");
	return parseDialects(text);
}

function deregistrationPolicy(text: string): DeregistrationPolicy {
	if (text === "always" || text === "on-success") return text;
	throw invalid(`-deregister: "${text}" is neither always nor on-success`);
}

function ownerName(text: string): string {
	if (!text.includes(":")) return text;
	throw invalid(`-owner: "${text}" must not contain a colon, which separates the parts of an id`);
}

function statusAddress(text: string): string {
	if (text !== "") parseStatusAddress(text);
	return text;
}

function logLevel(text: string): LogLevel {
	const level = parseLogLevel(text);
	if (level === undefined) throw invalid(`-log-level: "${text}" is not one of ${logLevels.join(", ")}`);
	return level;
}

function positive(name: string, value: number): number {
	if (value > 0) return value;
	throw invalid(`-${name}: ${value} is not greater than 0`);
}

function notNegative(name: string, value: number): number {
	if (value >= 0) return value;
	throw invalid(`-${name}: ${value} is less than 0`);
}

function invalid(message: string): DiscoError {
	return new DiscoError("OPTION_INVALID", message);
}

/** Reads the address of the status server. Error: `OPTION_INVALID`. */
export function parseStatusAddress(text: string): { readonly host: string; readonly port: number } {
	const address = tryParseListenAddress(text);
	if (address !== undefined) return address;
	throw new DiscoError("OPTION_INVALID", `-http: "${text}" is not an address; write :9099 or 0.0.0.0:9099`);
}
