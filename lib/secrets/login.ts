import { rmSync } from "node:fs";
import { DiscoError, errorCode, errorMessage } from "../errors.ts";
import { readTextFileSync } from "../node/read-text.ts";
import { type Api, type Data, hasStatus, type VaultResponse } from "./api.ts";
import type { AuthMethod } from "./blocks.ts";

export type Auth = NonNullable<VaultResponse["auth"]>;

const serviceAccountPath = "/var/run/secrets/kubernetes.io/serviceaccount/token";

/** Reads a token or other credential from a file. Throws `CREDENTIAL_UNREADABLE` if the file is unreadable or empty. */
export function readCredential(path: string): string {
	let reason = "it is empty";
	try {
		const text = readTextFileSync(path, { maxBytes: 64 * 1024 }).trim();
		if (text !== "") return text;
	} catch (error) {
		reason = errorCode(error) === "ENOENT" ? "it does not exist" : errorMessage(error);
	}
	throw new DiscoError("CREDENTIAL_UNREADABLE", `cannot read ${path} to authenticate with Vault: ${reason}`);
}

/**
 * Parses a token, which may also be given as Vault's JSON description of a wrapped token. Error: `VAULT_TOKEN_INVALID`.
 */
export function parseVaultToken(text: string): string {
	const token = (text.trimStart().startsWith("{") ? /"token"\s*:\s*"([^"]+)"/.exec(text)?.[1] : text)?.trim();
	if (token !== undefined && /^[\x21-\x7e]*$/.test(token)) return token;
	throw new DiscoError(
		"VAULT_TOKEN_INVALID",
		"the Vault token is invalid; expected just the token, or JSON with a `token` field",
	);
}

/**
 * Exchanges a wrapping token for its content, which works only once. Throws `VAULT_TOKEN_INVALID` if Vault rejects it.
 */
export async function unwrap(api: Api, token: string): Promise<VaultResponse | undefined> {
	return api("sys/wrapping/unwrap", { token, data: {} }).catch((error: unknown) => {
		if (!hasStatus(error, 400, 403)) throw error;
		const advice = "a wrapped token works only once, so create a new one";
		throw new DiscoError("VAULT_TOKEN_INVALID", `failed to unwrap the Vault token: ${error.reason}; ${advice}`);
	});
}

/**
 * Logs in with one auth method, as often as necessary. Each login reads the credential files again, because they may
 * have been rotated.
 */
export class Login {
	readonly #method: AuthMethod;
	readonly #jwt: string | undefined;
	readonly #removesFiles: boolean;
	/**
	 * The last content of the credential file, and the credential that was derived from it. Later logins need it, because
	 * the file may be removed after the first one.
	 */
	#cached: { readonly text: string; readonly credential: string } | undefined;

	/**
	 * `jwt` is a Kubernetes service account token to use instead of the token file. With `removesFiles`, a credential
	 * file is removed after a successful login, as Vault Agent does.
	 */
	constructor(method: AuthMethod, jwt: string | undefined, removesFiles: boolean) {
		this.#method = method;
		this.#jwt = jwt;
		this.#removesFiles = removesFiles;
	}

	/** Errors: `VAULT_LOGIN_REFUSED`, `CREDENTIAL_UNREADABLE`, and any error from the API. */
	async logIn(api: Api): Promise<Auth> {
		const { type = "", mount_path, namespace, config = {} } = this.#method;
		// The mount path may be written with or without `auth/` and surrounding slashes.
		const path = `auth/${(mount_path || type).replace(/^\/?auth\/|^\/|\/$/g, "")}/login`;
		const { data, fileToRemove } = await this.#readCredentials(api);

		const loginError = (reason: string) => {
			const role = config.role === undefined ? "" : ` with role "${config.role}"`;
			return new DiscoError("VAULT_LOGIN_REFUSED", `failed to log in to Vault at ${path}${role}: ${reason}`);
		};
		const response = await api(path, { token: "", data, namespace }).catch((error: unknown) => {
			throw hasStatus(error, 400, 403, 404) ? loginError(error.reason) : error;
		});
		if (!response?.auth?.client_token) throw loginError("the response contains no token");

		if (fileToRemove !== undefined && this.#removesFiles) removeIfAllowed(fileToRemove);
		return response.auth;
	}

	/** Returns the body of the login request, and the file that Vault Agent would remove afterwards. */
	async #readCredentials(api: Api): Promise<{ readonly data: Data; readonly fileToRemove?: string | undefined }> {
		const { type, config = {} } = this.#method;
		const { role, path = "", secret_id_file_path: secretPath } = config;
		if (type === "cert") return { data: { name: config.name } };
		if (type === "kubernetes") {
			return { data: { role, jwt: this.#jwt ?? readCredential(config.token_path || serviceAccountPath) } };
		}
		if (type === "jwt") {
			const jwt = await this.#readOrReuse(path, async (text) => text);
			return { data: { role, jwt }, fileToRemove: config.remove_jwt_after_reading === false ? undefined : path };
		}

		// The remaining method is AppRole.
		const role_id = readCredential(config.role_id_file_path ?? "");
		if (!secretPath) return { data: { role_id } };
		const secret_id = await this.#readOrReuse(secretPath, (text) =>
			resolveSecretId(api, text, config.secret_id_response_wrapping_path),
		);
		const fileToRemove = config.remove_secret_id_file_after_reading === false ? undefined : secretPath;
		return { data: { role_id, secret_id }, fileToRemove };
	}

	/**
	 * Reads a credential from a file, or returns the cached one if the file is no longer readable. `convert` runs only
	 * when the content has changed, because unwrapping works only once.
	 */
	async #readOrReuse(path: string, convert: (text: string) => Promise<string>): Promise<string> {
		let text: string;
		try {
			text = readCredential(path);
		} catch (error) {
			if (this.#cached === undefined) throw error;
			return this.#cached.credential;
		}

		if (this.#cached?.text !== text) this.#cached = { text, credential: await convert(text) };
		return this.#cached.credential;
	}
}

/**
 * Returns the secret ID, unwrapping it if necessary. A wrapped ID is accepted only if it was created at the expected
 * path, because anyone can wrap arbitrary data.
 */
async function resolveSecretId(api: Api, text: string, wrappingPath: string | undefined): Promise<string> {
	if (!wrappingPath) return text;

	const token = parseVaultToken(text);
	const creationPath = (await api("sys/wrapping/lookup", { token, data: { token } }))?.data?.["creation_path"];
	if (creationPath !== wrappingPath) {
		throw new DiscoError(
			"VAULT_LOGIN_REFUSED",
			`the secret ID was wrapped at ${String(creationPath)}, not at ${wrappingPath}`,
		);
	}

	return String((await unwrap(api, token))?.data?.["secret_id"]);
}

function removeIfAllowed(path: string): void {
	try {
		rmSync(path, { force: true });
	} catch (error) {
		// In containers, these files are often on read-only mounts.
		if (!["EROFS", "EACCES", "EPERM", "EBUSY"].includes(errorCode(error) ?? "")) throw error;
	}
}
