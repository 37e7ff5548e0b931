import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { type Client, type Profile, profilePath, readProfile } from "../../client/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { makeDirs, writeFileAtomic } from "../../lib/node/index.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Writes the user's profile and returns its path. Fails with `PROFILE_UNWRITABLE`. */
export async function writeProfile(env: Environment, profile: Profile, advice = "set HOME"): Promise<string> {
	const path = profilePath(env);
	try {
		makeDirs(dirname(path), 0o700);
		if (profile.login === undefined) await backUpOtherProfile(path, profile.token);
		await writeFileAtomic(path, `${JSON.stringify(profile, undefined, "\t")}\n`, { mode: 0o600 });
	} catch (error) {
		throw new DiscoError("PROFILE_UNWRITABLE", `cannot save the token in ${path}: ${errorMessage(error)}; ${advice}`);
	}
	return path;
}

/**
 * Backs up a profile that holds a different token, because a new cluster must not destroy the only copy of another
 * cluster's token.
 */
async function backUpOtherProfile(path: string, token: string): Promise<void> {
	if (!existsSync(path)) return;
	const existing = await readFile(path);
	if (!existing.includes(token)) await writeFileAtomic(`${path}.before-${Date.now()}`, existing, { mode: 0o600 });
}

/**
 * Returns a function that stores the cluster's current CA certificates in the user's profile. That function does
 * nothing if the profile belongs to another cluster, that is, if it contains none of the certificates that the cluster
 * has at the time of this call.
 */
export async function followCaCerts({ authority }: Client, env: Environment): Promise<() => Promise<void>> {
	const readCaCerts = async () => (await authority.roots()).value.Roots.map(({ RootCert: certificate }) => certificate);
	const profile = readProfile(env);
	const before = new Set(await readCaCerts());
	if (profile?.authorities?.some((each) => before.has(each)) !== true) return async () => {};
	return async () => void (await writeProfile(env, { ...profile, authorities: await readCaCerts() }));
}
