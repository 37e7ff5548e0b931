import { formatDuration } from "../../lib/duration.ts";
import { DiscoError } from "../../lib/errors.ts";
import { hideUrlSecrets } from "../../lib/net/url-secrets.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import type { CheckContent, ServiceContent } from "../state/index.ts";
import { emptyCheck } from "../structs/index.ts";
import { outputSizeBytesDefault, type ProbePlan } from "../util/probe-plan.ts";
import { type CheckFields, toApiCheck } from "./check-fields.ts";
import { type CheckKind, type CheckKindName, checkKinds, selectCheckKinds } from "./check-kinds.ts";

/** Describes how to run a check; parsed from `AgentCheckRegistration`. Times are in milliseconds. */
export interface CheckPlan extends ProbePlan {
	readonly content: CheckContent;
	readonly kind: CheckKindName | "maintenance";
	/**
	 * The service that an alias check follows, or the node if `serviceId` is empty. An empty `node` means this agent's
	 * node.
	 */
	readonly alias?: { readonly node: string; readonly serviceId: string };
	/** How long the check may stay critical before its service is deregistered. 0 means that it never is. */
	readonly deregisterCriticalServiceAfterMs: number;
}

/**
 * Returns the fields that a check copies from its service. They are copied again whenever the service is re-registered.
 */
export function inheritedServiceFields(
	service: ServiceContent,
): Pick<CheckContent, "serviceId" | "serviceName" | "serviceTags"> {
	return { serviceId: service.id, serviceName: service.service, serviceTags: service.tags };
}

/** Maximum duration of a probe if the registration does not set one. */
const timeoutDefaultMs = 10_000;
const scriptTimeoutDefaultMs = 30_000;

/** What a plan needs in addition to the check's own fields. */
interface CheckContext {
	readonly checkId: string;
	readonly name: string;
	/** Empty for a node check. */
	readonly serviceId: string;
	/**
	 * How the API shows durations that were not set: as an empty string for checks in a service registration or a file,
	 * and as `0s` for checks that were registered on their own through the API.
	 */
	readonly zeroDuration: "" | "0s";
	/**
	 * Whether to accept `script`, a command line that is run by a shell. Consul does not support it. This flag also
	 * enables the lenient rules of `validateFieldCombination`.
	 */
	readonly allowScriptText: boolean;
}

/**
 * Builds the plan for a check. Fails with `CHECK_INVALID` in the same cases as Consul: nothing to probe, both an
 * interval and a TTL, a probe without an interval, or an unknown status.
 */
export function buildCheckPlan(check: CheckFields, context: CheckContext): CheckPlan {
	const args = scriptArguments(check, context.allowScriptText);
	const kinds = selectCheckKinds({ ...check, ScriptArgs: args });
	validateFieldCombination(check, kinds, context.allowScriptText);
	const [kind] = kinds;
	if (kind === undefined) throw invalid(nothingToCheckMessage);

	const intervalMs = check.Interval ?? 0;
	const timeoutMs = check.Timeout ?? 0;
	const fallbackTimeoutMs = kind === "script" ? scriptTimeoutDefaultMs : timeoutDefaultMs;
	const outputMaxSize = check.OutputMaxSize ?? 0;

	return {
		// The service's name and tags are left empty here. The local agent fills them in when it registers the check.
		content: {
			...emptyCheck,
			checkId: context.checkId,
			name: context.name,
			status: initialStatus(check),
			// Notes often contain the check's URL, and anyone who can read the catalog can see them, so credentials in URLs
			// are hidden.
			notes: hideUrlSecrets(check.Notes ?? ""),
			serviceId: context.serviceId,
			type: kind,
			interval: intervalMs > 0 ? formatDuration(intervalMs) : context.zeroDuration,
			timeout: timeoutMs > 0 ? formatDuration(timeoutMs) : context.zeroDuration,
		},
		kind,
		intervalMs,
		timeoutMs: timeoutMs > 0 ? timeoutMs : fallbackTimeoutMs,
		ttlMs: check.TTL ?? 0,
		...kindSettings(check, kind),
		...(args === undefined ? {} : { args }),
		successBeforePassing: check.SuccessBeforePassing ?? 0,
		failuresBeforeWarning: check.FailuresBeforeWarning ?? check.FailuresBeforeCritical ?? 0,
		failuresBeforeCritical: check.FailuresBeforeCritical ?? 0,
		deregisterCriticalServiceAfterMs: check.DeregisterCriticalServiceAfter ?? 0,
		outputSizeBytesMax: outputMaxSize > 0 ? outputMaxSize : outputSizeBytesDefault,
		definition: toApiCheck(check),
	};
}

/** Returns the command that the check runs, from `Args`, `ScriptArgs` or `Script`, or undefined if it has none. */
function scriptArguments(check: CheckFields, allowScriptText: boolean): readonly string[] | undefined {
	const args = check.Args?.length ? check.Args : check.ScriptArgs;
	if (args !== undefined && args.length > 0) return args;
	if (check.Script === undefined || check.Script === "") return undefined;
	if (!allowScriptText) throw new DiscoError("JSON_FIELD_INVALID", 'json: unknown field "Script"; use Args');
	return ["/bin/sh", "-c", check.Script];
}

const nothingToCheckMessage = "TTL must be > 0 for TTL checks; or specify HTTP, TCP or Args";

/**
 * Enforces Consul's rules about mutually exclusive fields, with Consul's messages. With `lenient`, a Docker check may
 * omit the command and use the container's own health status, and `OSService` checks are allowed (Consul supports them
 * only on Windows).
 */
function validateFieldCombination(check: CheckFields, kinds: readonly CheckKindName[], lenient: boolean): void {
	const intervalMs = check.Interval ?? 0;
	const ttlMs = check.TTL ?? 0;
	const isAlias = kinds.includes("alias");
	const needsInterval = kinds.some((kind) => {
		if (kind === "docker") return lenient && ttlMs <= 0;
		return kind === "script" || "needsInterval" in checkKinds[kind];
	});

	if (intervalMs > 0 && ttlMs > 0) throw invalid("Interval and TTL cannot both be specified");
	if (needsInterval && intervalMs <= 0) {
		throw invalid("Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks");
	}
	if (needsInterval && isAlias) throw invalid("Interval cannot be set for Alias checks");
	if (isAlias && ttlMs > 0) throw invalid("TTL must be not be set for Alias checks");
	if (!needsInterval && !isAlias && ttlMs <= 0) throw invalid(nothingToCheckMessage);

	if (kinds.includes("os_service") && !lenient) throw invalid("OSService: not implemented on this operating system");
	if ((check.OutputMaxSize ?? 0) < 0) throw invalid("OutputMaxSize must be positive");
	const failuresBeforeWarning = check.FailuresBeforeWarning;
	if (failuresBeforeWarning !== undefined && failuresBeforeWarning > (check.FailuresBeforeCritical ?? 0)) {
		throw invalid("FailuresBeforeWarning can't be higher than FailuresBeforeCritical");
	}
}

/** Returns the fields of the plan that depend on the check's kind. */
function kindSettings(
	check: CheckFields,
	kind: CheckKindName,
): Pick<CheckPlan, "http" | "docker" | "alias" | "target" | "tls"> {
	if (kind === "http") return { http: httpProbe(check) };
	if (kind === "docker") return { docker: { containerId: check.DockerContainerID ?? "" } };
	if (kind === "alias") return { alias: { node: check.AliasNode ?? "", serviceId: check.AliasService ?? "" } };
	return connectionSettings(check, kind);
}

function httpProbe(check: CheckFields): NonNullable<CheckPlan["http"]> {
	return {
		url: check.HTTP ?? "",
		method: check.Method || "GET",
		header: check.Header ?? {},
		body: check.Body ?? "",
		disableRedirects: check.DisableRedirects ?? false,
		tlsServerName: check.TLSServerName ?? "",
		tlsSkipVerify: check.TLSSkipVerify ?? false,
	};
}

/** Returns what a probe needs to connect: its target, and the TLS settings if the connection uses TLS. */
function connectionSettings(check: CheckFields, kind: CheckKindName): Pick<CheckPlan, "target" | "tls"> {
	const { selectedBy, isTarget, tls }: CheckKind = checkKinds[kind];
	const [option] = selectedBy;
	// `tls` holds the name of the option that enables TLS, and that option's default.
	const usesTls = tls !== undefined && (check[tls[0]] ?? tls[1]);

	return {
		...(isTarget && option !== undefined ? { target: String(check[option] ?? "") } : {}),
		...(usesTls ? { tls: { serverName: check.TLSServerName ?? "", skipVerify: check.TLSSkipVerify ?? false } } : {}),
	};
}

/** Returns a check's initial status, which defaults to critical. */
function initialStatus(check: { readonly Status?: string }): CheckStatus {
	const status = check.Status ?? "";
	if (status === "") return "critical";

	const parsed = parseStatus(status);
	if (parsed === undefined) {
		throw new DiscoError(
			"CHECK_INVALID",
			`Status for checks must 'passing', 'warning', 'critical'; it is ${JSON.stringify(status)}`,
		);
	}
	return parsed;
}

export function parseStatus(text: string): CheckStatus | undefined {
	return text === "passing" || text === "warning" || text === "critical" ? text : undefined;
}

function invalid(message: string): DiscoError {
	return new DiscoError("CHECK_INVALID", `Invalid check: ${message}`);
}
