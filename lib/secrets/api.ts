import { DiscoError } from "../errors.ts";
import { type Connection, encodePath } from "./connection.ts";
import { parseExactJson } from "./exact-json.ts";

export type Data = Readonly<Record<string, unknown>>;

/** The body of a Vault response. */
export interface VaultResponse {
	readonly request_id?: string;
	readonly lease_id?: string;
	readonly lease_duration?: number;
	readonly renewable?: boolean;
	readonly data?: Data | null;
	readonly warnings?: readonly string[] | null;
	readonly errors?: readonly string[];
	readonly auth?: {
		readonly client_token: string;
		readonly accessor?: string;
		readonly policies?: readonly string[];
		readonly metadata?: Readonly<Record<string, string>> | null;
		readonly lease_duration: number;
		readonly renewable: boolean;
	} | null;
	readonly wrap_info?: {
		readonly token: string;
		readonly ttl: number;
		readonly creation_time: string;
		readonly wrapped_accessor?: string;
	} | null;
}

/** An error response from Vault. Its code is `VAULT_STATUS`. */
export class VaultError extends DiscoError {
	readonly status: number;
	/** The error message that Vault returned. */
	readonly reason: string;

	constructor(status: number, reason: string, request: string) {
		super("VAULT_STATUS", `Vault returned ${status} for ${request}: ${reason}`, {
			// Vault returns 412 if a replica has not caught up with a recent write yet.
			retryable: status >= 500 || status === 429 || status === 412,
		});
		this.status = status;
		this.reason = reason;
	}
}

/** Returns whether an error is a Vault response with one of these statuses. */
export function hasStatus(error: unknown, ...statuses: readonly number[]): error is VaultError {
	return error instanceof VaultError && statuses.includes(error.status);
}

/** The parameters of one request to Vault. */
export interface Call {
	readonly token: string;
	/** The request body. If it is set, the request is a PUT, and otherwise a GET. */
	readonly data?: Data | undefined;
	readonly query?: string | undefined;
	readonly namespace?: string | undefined;
	readonly timeoutMs?: number | undefined;
}

/**
 * Sends one request to Vault. Returns undefined if the response has no body. Throws `VaultError` or a connection error.
 */
export type Api = (path: string, call: Call) => Promise<VaultResponse | undefined>;

export const requestMsMax = 60_000;

export function createVaultApi(
	connection: Connection,
	settings: { readonly namespace: string; readonly userAgent: string },
): Api {
	return async (path, { token, data, query, namespace = settings.namespace, timeoutMs = requestMsMax }) => {
		const method = data === undefined ? "GET" : "PUT";
		const { status, text } = await connection.send({
			method,
			target: `/v1/${encodePath(path)}${query ? `?${query}` : ""}`,
			headers: {
				"User-Agent": settings.userAgent,
				"X-Vault-Request": "true",
				...(token === "" ? {} : { "X-Vault-Token": token }),
				...(namespace === "" ? {} : { "X-Vault-Namespace": namespace }),
				...(data === undefined ? {} : { "Content-Type": "application/json" }),
			},
			body: data === undefined ? undefined : JSON.stringify(data),
			timeoutMs,
		});

		const response = parseResponse(text);
		if (status === 204 || (status >= 200 && status < 300 && response !== undefined)) return response;

		if (status === 404 && !isFromVault(response))
			throw new DiscoError(
				"VAULT_ANSWER_INVALID",
				`the 404 for ${method} ${path} does not come from Vault; check the address, and that a proxy there reaches Vault`,
				{ retryable: true },
			);

		const reason = extractReason(response, status, text);
		const advice = status === 403 && token === "" ? "; no token is set: set VAULT_TOKEN or configure a login" : "";
		throw new VaultError(status, reason + advice, `${method} ${path}`);
	};
}

/** Recognizes Vault's own error responses. A proxy in front of it can return a 404 of its own while Vault is down. */
function isFromVault(response: VaultResponse | undefined): boolean {
	if (typeof response?.request_id === "string") return true;
	return Array.isArray(response?.errors) && response.errors.every((each) => typeof each === "string");
}

function parseResponse(text: string): VaultResponse | undefined {
	try {
		const response = parseExactJson(text);
		return typeof response === "object" && response !== null ? response : undefined;
	} catch {
		// The parser's error may quote a secret, so the caller reports only that the response is not JSON.
		return undefined;
	}
}

/** Returns a one-line reason for a failed request. */
function extractReason(response: VaultResponse | undefined, status: number, text: string): string {
	if (text.startsWith("Client sent an HTTP request to an HTTPS server"))
		return "the server expects HTTPS; use https://";
	if (response === undefined) return status < 300 ? "the response is not JSON; check the address" : "no reason given";

	const messages = [response.errors, response.warnings].flat().filter((each) => typeof each === "string");

	// Vault formats multiple errors as a bulleted list under a heading. Remove the heading, and join the items.
	const reason = messages.join("; ").replace(/^\d+ errors? occurred:\s+\* /, "");
	return reason.trim().replace(/\s+/g, " ").replaceAll(" * ", "; ").slice(0, 1000) || "no reason given";
}
