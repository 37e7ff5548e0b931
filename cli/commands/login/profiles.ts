import { existsSync } from "node:fs";
import { globalManagement } from "../../../agent/security/policy/index.ts";
import { createClient, isHttpStatus, type Profile, profilePath, readProfile } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { CommandIo } from "../../command.ts";

/**
 * Queries the profile's agent to classify the profile's token: `management` if it has the global management policy,
 * `limited` if it is valid but lacks that policy, and `unknown` if the agent rejects it.
 */
export async function fetchTokenKind({
	address,
	token,
	authorities = [],
}: Profile): Promise<"management" | "limited" | "unknown"> {
	const client = createClient({ address, token, tls: { moreAuthorities: authorities }, timeoutMs: 10_000 });
	try {
		// Try a stale read first, because it works without a leader. If it fails, retry with a consistent read, because a
		// server that has just restarted does not know all tokens yet.
		const { value } = await client.acl
			.selfToken({ consistency: "stale" })
			.catch(() => client.acl.selfToken({ consistency: "consistent" }));
		return value.Policies?.some(({ ID }) => ID === globalManagement.id) ? "management" : "limited";
	} catch (error) {
		if (isHttpStatus(error, 403)) return "unknown";
		throw error;
	} finally {
		client.close();
	}
}

/**
 * Fails with `PROFILE_UNWRITABLE` if the user already has a profile file, unless `canReplace` accepts that profile. An
 * unrelated profile must not be overwritten, because it may contain the only copy of a token.
 */
export function requireReplaceableProfile({ env }: CommandIo, canReplace: (existing: Profile) => boolean): void {
	const path = profilePath(env);
	const existing = readProfile(env);
	if (!existsSync(path) || (existing !== undefined && canReplace(existing))) return;

	throw new DiscoError(
		"PROFILE_UNWRITABLE",
		`${path} contains a different token and will not be overwritten; move the file elsewhere, or set XDG_CONFIG_HOME to another directory`,
	);
}

/** Prints where the token was saved, and warns about environment variables that would override it. */
export function reportLogin(io: CommandIo): void {
	io.stdout(`Logged in. The token is in ${profilePath(io.env)}\n`);
	for (const variable of ["CONSUL_HTTP_TOKEN", "CONSUL_HTTP_TOKEN_FILE"]) {
		if (io.env[variable]) io.stderr(`Warning: ${variable} takes precedence over this token; unset the variable\n`);
	}
}
