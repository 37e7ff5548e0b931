import { tryParseDurationMs } from "../../lib/duration.ts";
import type { AgentCheckRegistration, CheckStatus } from "../../protocol/api/index.ts";
import { type Endpoint, hostAndPort } from "./addresses.ts";
import { parseCheckHeaders } from "./check-headers.ts";
import { isOff, type Metadata, metadataValue } from "./metadata.ts";

interface CheckSubject {
	readonly metadata: Metadata;
	readonly endpoint: Endpoint;
	/** The container's ID in Docker. */
	readonly containerId: string;
	readonly innerPort: number;
}

/** A check to register, and warnings about its settings. */
interface CheckResult {
	readonly check: AgentCheckRegistration | undefined;
	readonly warnings: readonly string[];
}

/**
 * One kind of check, which `SERVICE_CHECK_<key>` selects. The caller adds the interval and the other common settings.
 */
interface CheckKind {
	readonly key: string;
	/**
	 * Whether the agent runs the check periodically. False for TTL checks, whose results are reported by other programs,
	 * so they have neither an interval nor a timeout.
	 */
	readonly isProbe: boolean;
	/** Returns the settings that are specific to this kind. See `buildServiceCheck` for `compat`. */
	readonly define: (value: string, subject: CheckSubject, compat: boolean) => AgentCheckRegistration;
	/** Whether the original registrator supports `SERVICE_CHECK_TIMEOUT` for this kind. */
	readonly hasCompatTimeout: boolean;
}

/**
 * The kinds of check, in the original registrator's order of precedence. A service gets only one check, from the first
 * key that is set.
 */
const kinds: readonly CheckKind[] = [
	{ key: "check_http", isProbe: true, hasCompatTimeout: true, define: webCheck("http") },
	{ key: "check_https", isProbe: true, hasCompatTimeout: true, define: webCheck("https") },
	{
		key: "check_cmd",
		isProbe: true,
		hasCompatTimeout: false,
		define: (command, { containerId, innerPort }) => ({
			ScriptArgs: ["check-cmd", containerId.slice(0, 12), String(innerPort), command],
		}),
	},
	{ key: "check_script", isProbe: true, hasCompatTimeout: false, define: scriptCheck },
	{ key: "check_ttl", isProbe: false, hasCompatTimeout: false, define: (ttl) => ({ TTL: ttl }) },
	{
		key: "check_tcp",
		isProbe: true,
		hasCompatTimeout: true,
		define: (_, { endpoint }) => ({ TCP: hostAndPort(endpoint) }),
	},
	{ key: "check_grpc", isProbe: true, hasCompatTimeout: true, define: grpcCheck },
];

const checkKinds = kinds.map(({ key }) => key);
const probeKinds = kinds.filter(({ isProbe }) => isProbe).map(({ key }) => key);

/** The keys that adjust a check, each with the kinds that use it. */
export const checkOptions: ReadonlyMap<string, readonly string[]> = new Map([
	["check_interval", probeKinds],
	["check_timeout", probeKinds],
	["check_address", probeKinds],
	["check_initial_status", checkKinds],
	["check_deregister_after", checkKinds],
	["check_header", ["check_http", "check_https"]],
	["check_http_method", ["check_http"]],
	["check_https_method", ["check_https"]],
	["check_grpc_use_tls", ["check_grpc"]],
	["check_tls_skip_verify", ["check_https", "check_grpc"]],
]);

export const checkKeys = [...checkKinds, ...checkOptions.keys(), "check_docker"];

const intervalDefault = "10s";

/**
 * Builds the check that `SERVICE_[port_]CHECK_*` defines, if any.
 *
 * By default, an invalid setting is dropped with a warning so that the service is still registered, and
 * `SERVICE_CHECK_ADDRESS` replaces the service's address in the check. With `compat`, every value is passed on
 * unchanged, so one invalid value makes the registry reject the whole service.
 */
export function buildServiceCheck(service: CheckSubject, compat: boolean): CheckResult {
	const subject = compat ? service : withCheckAddress(service);

	const [kind, ...ignoredKinds] = kinds.filter(({ key }) => isEnabled(subject.metadata, key, compat));
	if (kind === undefined) return { check: undefined, warnings: [] };

	const warnings = compat ? [] : ignoredKinds.map((ignoredKind) => describeIgnoredKind(ignoredKind, kind));
	const readDuration = (key: string) => readCheckDuration(subject.metadata, key, compat, warnings);

	const value = metadataValue(subject.metadata, kind.key) ?? "";
	// The value of a TTL check is its duration, so the check cannot be registered if that is invalid.
	if (!kind.isProbe && readDuration(kind.key) === undefined) return { check: undefined, warnings };

	const supportsTimeout = kind.hasCompatTimeout || (kind.isProbe && !compat);
	const timeout = supportsTimeout ? readDuration("check_timeout") : undefined;
	const status = readInitialStatus(subject.metadata, compat, warnings);
	const deregisterAfter = readDuration("check_deregister_after");

	const check: AgentCheckRegistration = {
		...kind.define(value, subject, compat),
		...(kind.isProbe ? { Interval: readDuration("check_interval") ?? intervalDefault } : {}),
		...(timeout === undefined ? {} : { Timeout: timeout }),
		...(status === undefined ? {} : { Status: status }),
		...(deregisterAfter === undefined ? {} : { DeregisterCriticalServiceAfter: deregisterAfter }),
	};
	if (compat || check.HTTP === undefined) return { check, warnings };

	const isUrl = /^https?:\/\//i.test(value);
	if (isUrl)
		warnings.push(
			`SERVICE_${kind.key.toUpperCase()} is a URL, but is used as a path; specify only the path, such as /health`,
		);

	return { check: { ...check, ...readCheckHeaders(subject.metadata, warnings) }, warnings };
}

/**
 * Adds a TCP check, unless the metadata defines another check or turns this one off. Docker's HEALTHCHECK does not
 * count, because it says nothing about a port.
 */
export function withDefaultTcpCheck(metadata: Metadata): Metadata {
	const isDecided = checkKinds.some((key) => isEnabled(metadata, key, false)) || metadataValue(metadata, "check_tcp");
	return isDecided ? metadata : { ...metadata, values: new Map([...metadata.values, ["check_tcp", "true"]]) };
}

/** Replaces the service's address with `SERVICE_CHECK_ADDRESS`, if that is set. */
function withCheckAddress(service: CheckSubject): CheckSubject {
	const address = metadataValue(service.metadata, "check_address");
	return address === undefined ? service : { ...service, endpoint: { ...service.endpoint, address } };
}

function describeIgnoredKind(ignoredKind: CheckKind, usedKind: CheckKind): string {
	return `SERVICE_${ignoredKind.key.toUpperCase()} is ignored, because a service can have only one check, and SERVICE_${usedKind.key.toUpperCase()} takes precedence`;
}

/** Returns a duration setting. Without `compat`, a value that is not a positive duration is dropped with a warning. */
function readCheckDuration(metadata: Metadata, key: string, compat: boolean, warnings: string[]): string | undefined {
	const value = metadataValue(metadata, key);
	if (value === undefined || compat) return value;

	const durationMs = tryParseDurationMs(value);
	if (durationMs !== undefined && durationMs > 0) return value;

	warnings.push(`SERVICE_${key.toUpperCase()} is ignored, because "${value}" is not a duration such as 10s`);
	return undefined;
}

function readCheckHeaders(metadata: Metadata, warnings: string[]): Pick<AgentCheckRegistration, "Header"> {
	const text = metadataValue(metadata, "check_header");
	if (text === undefined) return {};

	const Header = parseCheckHeaders(text);
	if (Header !== undefined) return { Header };

	// The warning omits the value, because it often contains credentials.
	warnings.push(
		'SERVICE_CHECK_HEADER is ignored, because it is invalid; expected "Name: value" or JSON such as {"Name": ["value"]}',
	);
	return {};
}

/**
 * Defines a script check. `$SERVICE_IP` and `$SERVICE_PORT` are replaced by the service's endpoint, and the command
 * line runs in a shell if it contains spaces, quotes or shell operators. With `compat`, the whole line is treated as
 * the name of a program, as in the original registrator.
 */
function scriptCheck(script: string, { endpoint }: CheckSubject, compat: boolean): AgentCheckRegistration {
	const unbraced = compat ? script : script.replaceAll(/\$\{(SERVICE_(?:IP|PORT))\}/g, "$$$1");
	const line = unbraced
		.replaceAll("$SERVICE_IP", () => endpoint.address)
		.replaceAll("$SERVICE_PORT", () => String(endpoint.port));

	const needsShell = !compat && /[\s"'|;&<>]/.test(line);
	return { ScriptArgs: needsShell ? ["/bin/sh", "-c", line] : [line] };
}

/**
 * Returns whether a key has a value that does not mean "no". In the original registrator every value turns the check
 * on, even `false`.
 */
function isEnabled(metadata: Metadata, key: string, compat: boolean): boolean {
	const value = metadataValue(metadata, key);
	return value !== undefined && (compat || !isOff(value));
}

function webCheck(scheme: "http" | "https"): CheckKind["define"] {
	return (path, { metadata, endpoint }, compat) => {
		const method = metadataValue(metadata, `check_${scheme}_method`);
		const skipVerify = !compat && scheme === "https" && isEnabled(metadata, "check_tls_skip_verify", compat);
		const slash = compat || path.startsWith("/") ? "" : "/";

		return {
			HTTP: `${scheme}://${hostAndPort(endpoint)}${slash}${path}`,
			...(method === undefined ? {} : { Method: method }),
			...(skipVerify ? { TLSSkipVerify: true } : {}),
		};
	};
}

function grpcCheck(_value: string, { metadata, endpoint }: CheckSubject, compat: boolean): AgentCheckRegistration {
	const tls = isEnabled(metadata, "check_grpc_use_tls", compat);
	const skipVerify = tls && isEnabled(metadata, "check_tls_skip_verify", compat);
	return {
		GRPC: hostAndPort(endpoint),
		...(tls ? { GRPCUseTLS: true } : {}),
		...(skipVerify ? { TLSSkipVerify: true } : {}),
	};
}

function readInitialStatus(metadata: Metadata, compat: boolean, warnings: string[]): CheckStatus | undefined {
	const status = metadataValue(metadata, "check_initial_status");
	if (status === undefined) return undefined;
	if (compat || status === "passing" || status === "warning" || status === "critical") return status as CheckStatus;

	warnings.push(
		`SERVICE_CHECK_INITIAL_STATUS is ignored, because "${status}" is invalid; expected passing, warning or critical`,
	);
	return undefined;
}
