import { omitUndefined } from "../lib/collections/omit-undefined.ts";
import { DiscoError } from "../lib/errors.ts";
import { parseBool } from "../lib/options/flags.ts";
import type { ClientOptions, ClientTls } from "./options.ts";
import { trustProfile } from "./profile.ts";
import { readTokenFile, validateToken } from "./token.ts";

/**
 * Reads the environment variables that Consul's programs use (`CONSUL_HTTP_ADDR`, `_TOKEN`, `_TOKEN_FILE`, `_AUTH`,
 * `_SSL`, `_SSL_VERIFY`, `CONSUL_CACERT`, `_CAPATH`, `_CLIENT_CERT`, `_CLIENT_KEY`, `_TLS_SERVER_NAME`). The same names
 * with the prefix `DISCO_` take precedence. Empty variables are ignored, and a token file takes precedence over a
 * token.
 *
 * With HTTPS, the client also trusts the cluster CA that `disco cluster init` saved in the user's profile.
 *
 * With `followsTokenFile`, the result contains the path of the token file (`tokenFile`) instead of its token, so that a
 * long-running program picks up a new token.
 *
 * Errors: `TOKEN_FILE_UNREADABLE`, `TOKEN_INVALID`, `ENVIRONMENT_INVALID`, `PROFILE_INVALID`.
 */
export function clientOptionsFromEnvironment(
	env: Readonly<Record<string, string | undefined>>,
	{ followsTokenFile = false }: { readonly followsTokenFile?: boolean } = {},
): ClientOptions {
	const variable = (name: string) => {
		for (const fullName of [`DISCO_${name}`, `CONSUL_${name}`]) {
			// Strip line breaks, because a value that a shell read from a file with Windows line endings ends with a carriage
			// return.
			const value = env[fullName]?.replace(/[\r\n]+$/, "");
			if (value !== undefined && value !== "") return { name: fullName, value };
		}
		return undefined;
	};

	const text = (name: string) => variable(name)?.value;
	const bool = (name: string) => {
		const found = variable(name);
		return found === undefined ? undefined : requireBool(found.name, found.value);
	};

	const file = variable("HTTP_TOKEN_FILE");
	const fileToken = tokenFromFile(file);
	const usesFilePath = followsTokenFile && fileToken !== undefined;

	const options = omitUndefined<ClientOptions>({
		address: text("HTTP_ADDR"),
		token: usesFilePath ? undefined : (fileToken ?? tokenFromVariable(variable("HTTP_TOKEN"))),
		tokenFile: usesFilePath ? file?.value : undefined,
		basicAuth: parseBasicAuth(text("HTTP_AUTH")),
		tlsEnabled: bool("HTTP_SSL"),
		tls: omitUndefined<ClientTls>({
			caFile: text("CACERT"),
			caFolder: text("CAPATH"),
			certFile: text("CLIENT_CERT"),
			keyFile: text("CLIENT_KEY"),
			serverName: text("TLS_SERVER_NAME"),
			verify: bool("HTTP_SSL_VERIFY"),
		}),
	});
	return trustProfile(options, env);
}

/** Splits `user:password` into its parts. Returns undefined if `text` is undefined. */
export function parseBasicAuth(text: string | undefined): ClientOptions["basicAuth"] {
	if (text === undefined) return undefined;
	const colon = text.indexOf(":");
	if (colon < 0) return { username: text, password: "" };
	return { username: text.slice(0, colon), password: text.slice(colon + 1) };
}

interface Variable {
	readonly name: string;
	readonly value: string;
}

function tokenFromVariable(variable: Variable | undefined): string | undefined {
	return variable === undefined ? undefined : validateToken(variable.value, variable.name);
}

function tokenFromFile(file: Variable | undefined): string | undefined {
	return file === undefined ? undefined : readTokenFile(file.value, file.name) || undefined;
}

function requireBool(name: string, text: string): boolean {
	const value = parseBool(text);
	if (value === undefined) {
		throw new DiscoError(
			"ENVIRONMENT_INVALID",
			`environment variable ${name}: invalid value "${text}"; expected true or false`,
		);
	}
	return value;
}
