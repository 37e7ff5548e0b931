import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { profilePath } from "../lib/node/profile-path.ts";
import { readTextFileSync } from "../lib/node/read-text.ts";
import { parseAgentAddress } from "./address.ts";
import type { ClientOptions } from "./options.ts";

/**
 * The contents of `~/.config/disco/profile.json`, which tells a user's programs how to reach the cluster that
 * `disco cluster init` created.
 */
export interface Profile {
	readonly address: string;
	readonly token: string;
	/** Certificates (PEM) of the CAs that sign the agents' certificates. */
	readonly authorities?: readonly string[];
	/**
	 * Identifies the target of the `disco login` that wrote the profile: `server:NODE` or `docker:NAME`. Another login to
	 * the same target may replace the profile.
	 */
	readonly login?: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Maximum size of a profile. The limit keeps an unrelated large file from being read into memory. */
const fileBytesMax = 1024 * 1024;

export { profilePath };

/**
 * Reads the user's profile. Returns undefined if the file is missing or the user may not read it. Fails with
 * `PROFILE_INVALID` if the file is corrupt.
 */
export function readProfile(env: Environment): Profile | undefined {
	const path = profilePath(env);
	try {
		const profile = tryParseProfile(readTextFileSync(path, { maxBytes: fileBytesMax }));
		if (typeof profile?.address !== "string" || typeof profile.token !== "string") {
			throw new Error('expected a JSON object with the string fields "address" and "token"');
		}
		return profile as Profile;
	} catch (error) {
		if (["ENOENT", "ENOTDIR", "EACCES"].includes(errorCode(error) ?? "")) return undefined;
		throw new DiscoError(
			"PROFILE_INVALID",
			`cannot read ${path}: ${errorMessage(error)}; remove it, or set CONSUL_HTTP_TOKEN`,
		);
	}
}

/** Returns undefined for invalid JSON. The parser's error is discarded, because it would quote the file's token. */
function tryParseProfile(text: string): Partial<Profile> | undefined {
	try {
		return JSON.parse(text) as Partial<Profile>;
	} catch {
		return undefined;
	}
}

/**
 * Adds the profile's address and token, unless the options already have a token or a different address. This ensures
 * that the token is sent only to the agent that it belongs to. In either case, the profile's CAs are trusted as in
 * `trustProfile`. Errors: `PROFILE_INVALID`, `ADDRESS_INVALID`.
 */
export function withProfile(options: ClientOptions, env: Environment): ClientOptions {
	if (options.token !== undefined || options.tokenFile !== undefined) return trustProfile(options, env);

	const profile = readProfile(env);
	if (profile === undefined || !targetsAgent(options, profile.address)) return trustProfile(options, env);
	return trustProfile({ ...options, address: profile.address, token: profile.token }, env);
}

/**
 * Returns whether the options have no address, or one that is equivalent to `agentAddress`. `localhost` and `127.0.0.1`
 * count as the same host.
 */
function targetsAgent({ address, tlsEnabled = false }: ClientOptions, agentAddress: string): boolean {
	const normalize = (text: string) =>
		parseAgentAddress(text, { tls: tlsEnabled }).text.replace(/^(https?:\/\/)localhost:/i, "$1127.0.0.1:");
	return address === undefined || normalize(address) === normalize(agentAddress);
}

/**
 * Adds the profile's CAs to the trusted ones if the connection uses HTTPS and no other CA is configured. Fails like
 * `readProfile`.
 */
export function trustProfile(options: ClientOptions, env: Environment): ClientOptions {
	const { address = "", tlsEnabled, tls } = options;
	if (tlsEnabled !== true && !/^https:/i.test(address)) return options;
	if (tls?.caFile !== undefined || tls?.caFolder !== undefined) return options;

	const moreAuthorities = readProfile(env)?.authorities;
	return moreAuthorities === undefined ? options : { ...options, tls: { ...tls, moreAuthorities } };
}
