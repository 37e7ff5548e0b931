import type { Clock, Random } from "../env/index.ts";
import { DiscoError } from "../errors.ts";
import { type Api, type Data, hasStatus, VaultError, type VaultResponse } from "./api.ts";
import type { Certificate } from "./certificate.ts";
import { createLease, type Lease } from "./lease.ts";
import { enginePath, type Mount, type Mounts } from "./mounts.ts";
import { Redactor } from "./redactor.ts";
import type { Secret, SecretRequest } from "./request.ts";
import type { VaultSettings } from "./settings.ts";

/** The result of a request, and how long it stays valid. */
export interface Fetched {
	/** A `Secret`, a list of names, a certificate, or null. */
	readonly value: unknown;
	/** When to renew or replace the value, or undefined for never. */
	readonly lease: Lease | undefined;
	/**
	 * - `static`: the secret does not expire, and `lease` only determines when to read it again.
	 * - `lease`: the secret expires with its lease.
	 * - `certificate`: the secret is a certificate, which expires at the end of its validity period.
	 */
	readonly kind: "static" | "lease" | "certificate";
	/** The lease or token that Vault created. Vault revokes it together with the token that made the request. */
	readonly created?: { readonly leaseId: string } | { readonly token: string } | undefined;
	readonly warnings?: readonly string[] | null | undefined;
}

export interface FetchDependencies {
	readonly settings: VaultSettings;
	readonly api: Api;
	readonly mounts: Mounts;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
}

/** Fetches a secret from Vault. Errors: `VAULT_SECRET_MISSING`, `VAULT_ANSWER_INVALID`, and any error from the API. */
export async function fetchSecret(request: SecretRequest, token: string, deps: FetchDependencies): Promise<Fetched> {
	const { api, mounts, clock, settings } = deps;
	const { kind, data } = request;
	const mount = kind === "certificate" ? undefined : await mounts.find(request.path, token);
	const path = enginePath(request.path, mount, kind === "list" ? "metadata" : "data");

	const requestedAtMs = clock.monotonicMs();
	let response: VaultResponse | undefined;
	try {
		const query = kind === "list" ? "list=true" : request.query;
		// A KV version 2 engine expects the fields of a write inside a `data` object.
		const body = data && mount?.kv === 2 ? { data } : data;
		response = await api(path, { token, query, data: body });
	} catch (error) {
		const isAbsent = isSecretAbsent(error);
		const isExpected = isAbsent && (kind === "list" || request.optional === true);
		// The cached mount may be out of date, which would have made the path wrong.
		if (hasStatus(error, 403, 404) && !isExpected) mounts.invalidate(mount);

		if (data !== undefined) throw redactArguments(error, request);
		if (!isAbsent) throw error;
	}

	if (kind === "list") return staticResult(listedNames(response), requestedAtMs, deps);
	if (response === undefined && kind === "read") {
		if (request.optional === true) return staticResult(null, requestedAtMs, deps);
		throw new DiscoError("VAULT_SECRET_MISSING", `no secret exists at ${path}`);
	}

	const commonFields = { created: findCreatedGrant(response), warnings: response?.warnings };
	if (kind === "certificate") {
		const { parseIssuedCertificate } = await import("./certificate.ts");
		const isNew = true;
		return { ...certificateResult(parseIssuedCertificate(response?.data ?? {}, path), deps, isNew), ...commonFields };
	}

	const value = response === undefined ? null : toSecret(response);
	// A write to a KV engine gets no lease, so that it is never repeated. Only compatibility mode repeats it, as
	// consul-template does.
	if (kind === "write" && mount?.kv && !settings.compat) return { value, kind: "static", lease: undefined };

	// A lifetime that the response specifies overrides the default one.
	const defaultResult = staticResult(value, requestedAtMs, deps);
	const lifetime = determineLifetime(response ?? {}, mount, requestedAtMs, deps);
	return { ...defaultResult, ...commonFields, ...lifetime };
}

/**
 * Returns whether an error means that the secret does not exist. A 404 alone is not enough, because a KV engine that
 * has been upgraded to version 2 also returns it for the old path of an existing secret.
 */
function isSecretAbsent(error: unknown): boolean {
	return hasStatus(error, 404) && !/versioned K\/V/.test(error.reason);
}

/** Wraps a value that does not expire, and is read again after the default lease duration. */
function staticResult(value: unknown, requestedAtMs: number, deps: FetchDependencies): Fetched {
	const grant = { seconds: deps.settings.defaultLeaseMs / 1000, renewable: false };
	return { value, kind: "static", lease: createLease(grant, requestedAtMs, jitteredThreshold(deps)) };
}

/**
 * Returns the fraction of its lifetime after which a secret is replaced. The jitter keeps programs from all fetching at
 * the same time.
 */
function jitteredThreshold({ settings: { threshold }, random }: FetchDependencies): number {
	const fraction = threshold + (random.next() - 0.5) / 10;
	return fraction > 0 && fraction < 1 ? fraction : threshold;
}

/** Determines how long a response stays valid. Returns undefined if the response does not specify that. */
function determineLifetime(
	response: VaultResponse,
	mount: Mount | undefined,
	requestedAtMs: number,
	deps: FetchDependencies,
): Pick<Fetched, "kind" | "lease"> | undefined {
	const { settings, clock } = deps;
	const { lease_duration: seconds = 0, renewable = false } = response.auth ?? response;
	const withLifetime = (kind: Fetched["kind"], lifetime: number, fraction = jitteredThreshold(deps)) =>
		lifetime > 0
			? { kind, lease: createLease({ seconds: lifetime, renewable: false }, requestedAtMs, fraction) }
			: undefined;

	if (findCreatedGrant(response) !== undefined) {
		// A token without a duration never expires.
		if (seconds <= 0) return response.auth ? { kind: "lease", lease: undefined } : undefined;
		return { kind: "lease", lease: createLease({ seconds, renewable }, requestedAtMs, jitteredThreshold(deps)) };
	}

	// The field names in a KV secret are chosen by the user, so they have no special meaning here.
	const data: Data = (mount?.kv ? undefined : response.data) ?? {};
	// Vault rotates this secret on a schedule, and `ttl` is the time until the next rotation. Read it again one second
	// after that.
	if ("rotation_period" in data || "rotation_schedule" in data) {
		if (data["ttl"] === 0) throw new DiscoError("VAULT_ANSWER_INVALID", "Vault is rotating the secret (its ttl is 0)");
		if (typeof data["ttl"] === "number") return withLifetime("static", data["ttl"] + 1, 1);
	}
	if ("certificate" in data && typeof data["expiration"] === "number") {
		return withLifetime("certificate", data["expiration"] - clock.nowMs() / 1000);
	}
	if ("secret_id" in data && typeof data["secret_id_ttl"] === "number")
		return withLifetime("lease", data["secret_id_ttl"]);

	// Any other secret is static. Its `lease_duration` is only a hint, and can be weeks. So limit it to the default lease
	// duration, except in compatibility mode and for engines that are known not to be KV.
	const isLimited = !settings.compat && mount?.kv !== 0;
	return withLifetime("static", isLimited ? Math.min(seconds, settings.defaultLeaseMs / 1000) : seconds);
}

/**
 * Converts a certificate into a result whose lease says when to replace it: after `settings.threshold` of its validity
 * period. Vault backdates certificates, so a short-lived one can be past that point as soon as it is issued. A new one
 * (`isNew`) is therefore kept for at least half of its remaining lifetime.
 */
export function certificateResult(
	{ value, fromMs, untilMs }: Certificate,
	deps: FetchDependencies,
	isNew: boolean,
): Fetched {
	const { clock, settings } = deps;
	const leftMs = Math.max(untilMs - clock.nowMs(), 1);
	// Express the time of replacement as a fraction of the remaining lifetime. It is zero or negative if that time has
	// passed.
	const fraction = 1 - ((untilMs - fromMs) * (1 - settings.threshold)) / leftMs;
	const grant = { seconds: leftMs / 1000, renewable: false };

	return {
		value,
		kind: "certificate",
		lease: createLease(grant, clock.monotonicMs(), isNew ? Math.max(fraction, 0.5) : fraction),
	};
}

/** Returns the token or lease that Vault created for this response, if any. */
function findCreatedGrant(response: VaultResponse | undefined): Fetched["created"] {
	if (response?.auth?.client_token) return { token: response.auth.client_token };
	return response?.lease_id ? { leaseId: response.lease_id } : undefined;
}

function listedNames(response: VaultResponse | undefined): readonly string[] {
	const keys = response?.data?.["keys"];
	return Array.isArray(keys) ? keys.map(String).sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b))) : [];
}

/** Redacts the arguments of a write from Vault's error, except for those that appear in a certificate anyway. */
function redactArguments(error: unknown, { data = {}, path }: SecretRequest): unknown {
	if (!(error instanceof VaultError)) return error;
	const redactor = new Redactor();
	const hidden = Object.entries(data).filter(
		([name]) => !/^(?:common_name|alt_names|ip_sans|uri_sans|ttl)$/.test(name),
	);
	redactor.add(path, Object.fromEntries(hidden));
	return new VaultError(error.status, redactor.redact(error.reason), `PUT ${path}`);
}

function toSecret(response: VaultResponse): Secret {
	const { auth, wrap_info: wrap } = response;
	return {
		RequestID: response.request_id ?? "",
		LeaseID: response.lease_id ?? "",
		LeaseDuration: response.lease_duration ?? 0,
		Renewable: response.renewable ?? false,
		Data: response.data ?? null,
		Warnings: response.warnings ?? null,
		Auth: auth
			? {
					ClientToken: auth.client_token,
					Accessor: auth.accessor,
					Policies: auth.policies,
					Metadata: auth.metadata,
					LeaseDuration: auth.lease_duration,
					Renewable: auth.renewable,
				}
			: null,
		WrapInfo: wrap
			? {
					Token: wrap.token,
					TTL: wrap.ttl,
					CreationTime: { ms: Date.parse(wrap.creation_time) },
					WrappedAccessor: wrap.wrapped_accessor,
				}
			: null,
	};
}
