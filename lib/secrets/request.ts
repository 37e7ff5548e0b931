import { DiscoError } from "../errors.ts";
import type { Data } from "./api.ts";

/** A file that receives parts of a certificate, and which parts its template needs. */
export interface CertificateFile {
	readonly path: string;
	readonly needsKey: boolean;
	readonly needsCa: boolean;
}

/** A request for a secret. Requests with the same `id` share one result. */
export interface SecretRequest {
	/** The name used in logs. It includes the arguments only as a hash. */
	readonly id: string;
	/**
	 * `read`, `list` and `write` are the Vault operations with those names. `certificate` is a write that issues a
	 * certificate, unless a usable one is already stored in `files`.
	 */
	readonly kind: "read" | "list" | "write" | "certificate";
	readonly path: string;
	readonly query?: string;
	readonly data?: Readonly<Record<string, string>>;
	/** If set, a missing secret yields null instead of an error. */
	readonly optional?: boolean;
	/** Files that may already contain the certificate. */
	readonly files?: readonly CertificateFile[];
	/**
	 * The output files of all templates that use certificates. They are searched for the key and the CA, because the
	 * template that wrote those may not have made its request yet.
	 */
	readonly otherPaths?: readonly string[];
}

/** The result of a read or write, with consul-template's field names. */
export interface Secret {
	readonly RequestID: string;
	readonly LeaseID: string;
	readonly LeaseDuration: number;
	readonly Renewable: boolean;
	readonly Data: Data | null;
	readonly Warnings: readonly string[] | null;
	readonly Auth: Data | null;
	readonly WrapInfo: Data | null;
}

/** The members of a `Secret` that must not be shown. */
export const secretMembers = ["Data", "Auth.ClientToken", "WrapInfo.Token"] as const;

/**
 * Returns a path without leading, trailing or repeated slashes. `kind` names the request in the error. Error:
 * `DEPENDENCY_FORMAT`.
 */
export function parseSecretPath(text: string, kind: string): string {
	const parts = text
		.trim()
		.split("/")
		.filter((part) => part !== "");
	if (parts.length === 0 || parts.includes("..")) {
		throw new DiscoError("DEPENDENCY_FORMAT", `${kind}: invalid format: ${JSON.stringify(text)}`);
	}
	return parts.join("/");
}

/** Parses `PATH[?QUERY]`, which may contain percent-encoded characters. Error: `DEPENDENCY_FORMAT`. */
export function parseReadRequest(text: string, optional: boolean): SecretRequest {
	const [, rawPath = "", query = ""] = /^([^?]*)\??(.*)$/s.exec(text.trim()) ?? [];
	const decoded = rawPath.replace(/(?:%[\da-f]{2})+/gi, (run) =>
		Buffer.from(run.replaceAll("%", ""), "hex").toString(),
	);
	const path = parseSecretPath(decoded, "vault.read");

	const encoded = query && new URLSearchParams(query).toString();
	// The ID shows a query that only selects a version as `.v3`, and any other query as it is.
	const isVersionQuery = /^version=\d+$/.test(encoded);
	const querySuffix = isVersionQuery ? `.v${encoded.slice("version=".length)}` : `?${encoded}`;
	const suffix = encoded === "" ? "" : querySuffix;
	return { id: `vault.${optional ? "get" : "read"}(${path}${suffix})`, kind: "read", path, query: encoded, optional };
}

/** Returns the data and version of a KV version 2 secret, or undefined for any other secret. */
export function versionedData({ Data }: Secret): { readonly data: Data; readonly version: unknown } | undefined {
	const version = (Data?.["metadata"] as Data | null | undefined)?.["version"];
	const data = Data?.["data"];
	if (version === undefined || typeof data !== "object") return undefined;
	return { data: (data ?? {}) as Data, version };
}
