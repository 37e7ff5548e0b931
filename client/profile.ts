import { homedir } from "node:os";
import { join } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { readTextFileSync } from "../lib/node/read-text.ts";
import { parseAgentAddress } from "./address.ts";
import type { ClientOptions } from "./options.ts";

/** How a user's programs reach the cluster that `disco cluster init` created: the content of `~/.config/disco/profile.json`. */
export interface Profile {
	readonly address: string;
	readonly token: string;
	/** Certificates (PEM) of the authorities that sign those of the cluster's agents. */
	readonly authorities?: readonly string[];
	/** The `disco login` that wrote the profile, and may replace it: `server:NODE` or `docker:NAME`. */
	readonly login?: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Maximum size of a profile; a larger file is certainly another one. */
const fileBytesMax = 1024 * 1024;

export function profilePath(env: Environment): string {
	return join(env["XDG_CONFIG_HOME"] || join(env["HOME"] || homedir(), ".config"), "disco", "profile.json");
}

/** Returns undefined if the user has no profile. Fails with `PROFILE_INVALID` if the file is damaged. */
export function readProfile(env: Environment): Profile | undefined {
	const path = profilePath(env);
	try {
		const profile = parsed(readTextFileSync(path, { maxBytes: fileBytesMax }));
		if (typeof profile?.address !== "string" || typeof profile.token !== "string") {
			throw new Error('it is not a JSON object with the texts "address" and "token"');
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

/** Returns undefined for invalid JSON, because the parser's message would quote the text, which contains the token. */
function parsed(text: string): Partial<Profile> | undefined {
	try {
		return JSON.parse(text) as Partial<Profile>;
	} catch {
		return undefined;
	}
}

/**
 * Adds the address and token of the profile if the options have neither a token nor another address, so that the token is sent only to the agent
 * that it belongs to. Certificates of the cluster's agents are always trusted. Errors: `PROFILE_INVALID`, `ADDRESS_INVALID`.
 */
export function withProfile(options: ClientOptions, env: Environment): ClientOptions {
	if (options.token !== undefined || options.tokenFile !== undefined) return trustProfile(options, env);
	const profile = readProfile(env);
	if (profile === undefined || !meansAgent(options, profile.address)) return trustProfile(options, env);
	return trustProfile({ ...options, address: profile.address, token: profile.token }, env);
}

/** Returns whether the options have no address, or this one in any spelling. */
function meansAgent({ address, tlsEnabled = false }: ClientOptions, wanted: string): boolean {
	const spelled = (text: string) =>
		parseAgentAddress(text, { tls: tlsEnabled }).text.replace(/^(https?:\/\/)localhost:/i, "$1127.0.0.1:");
	return address === undefined || spelled(address) === spelled(wanted);
}

/** Trusts the agents of the user's cluster, too, if the address uses HTTPS and no other authority is configured. Fails like `readProfile`. */
export function trustProfile(options: ClientOptions, env: Environment): ClientOptions {
	const { address = "", tlsEnabled, tls } = options;
	if (tlsEnabled !== true && !/^https:/i.test(address)) return options;
	if (tls?.caFile !== undefined || tls?.caFolder !== undefined) return options;
	const moreAuthorities = readProfile(env)?.authorities;
	return moreAuthorities === undefined ? options : { ...options, tls: { ...tls, moreAuthorities } };
}
