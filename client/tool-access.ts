import { existsSync } from "node:fs";
import { delimiter } from "node:path";
import { isLoopbackHost } from "../lib/net/loopback.ts";
import { defaultAddress, parseAgentAddress } from "./address.ts";
import type { ClientOptions } from "./options.ts";
import { trustProfile, withProfile } from "./profile.ts";

/**
 * Adds the token from the user's profile (see `withProfile`) to options that have no token. disco-template, disco-env
 * and disco-registrator all do this.
 *
 * If `DISCO_LOCAL_TOKEN_FILE` is set, the token comes from there instead. The variable is a list of files, delimited
 * like `PATH`. The first file that exists is used, and only for an agent on this machine.
 *
 * Errors: `PROFILE_INVALID`, `ADDRESS_INVALID`.
 */
export function withToolAccess(
	options: ClientOptions,
	env: Readonly<Record<string, string | undefined>>,
): ClientOptions {
	const files = env["DISCO_LOCAL_TOKEN_FILE"] ?? "";
	if (files === "") return withProfile(options, env);

	const tokenFile = files.split(delimiter).find((file) => existsSync(file));
	const { host, socketPath } = parseAgentAddress(options.address ?? defaultAddress);
	const isLocal = socketPath !== undefined || isLoopbackHost(host);
	const hasToken = options.token !== undefined || options.tokenFile !== undefined;

	const usesTokenFile = tokenFile !== undefined && !hasToken && isLocal;
	return trustProfile(usesTokenFile ? { ...options, tokenFile } : options, env);
}
