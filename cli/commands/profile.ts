import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { type Client, type Profile, profilePath, readProfile } from "../../client/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { makeDirs, writeFileAtomic } from "../../lib/node/index.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Writes the user's profile, which holds the token and connection settings for all disco programs, and returns its
 * path. Fails with `PROFILE_UNWRITABLE`, whose message ends with `advice`.
 */
export async function writeProfile(env: Environment, profile: Profile, advice = "set HOME"): Promise<string> {
	const path = profilePath(env);
	try {
		makeDirs(dirname(path), 0o700);
		// `disco login` checks for itself whether it may replace the existing profile, so it needs no backup.
		if (profile.login === undefined) await backUpOtherProfile(path, profile.token);
		await writeFileAtomic(path, `${JSON.stringify(profile, undefined, "\t")}\n`, { mode: 0o600 });
	} catch (error) {
		throw new DiscoError("PROFILE_UNWRITABLE", `cannot save the token in ${path}: ${errorMessage(error)}; ${advice}`);
	}
	return path;
}

/**
 * Backs up the existing profile if it holds a different token. It may be the only copy of another cluster's token,
 * which creating a new cluster must not destroy.
 */
async function backUpOtherProfile(path: string, token: string): Promise<void> {
	if (!existsSync(path)) return;
	const existing = await readFile(path);
	if (!existing.includes(token)) await writeFileAtomic(`${path}.before-${Date.now()}`, existing, { mode: 0o600 });
}

/**
 * Prepares to update the CA certificates in the user's profile. Call it before rotating the CA, and call the returned
 * function afterwards to store the new certificates. That function does nothing if the profile belongs to another
 * cluster, which is the case if it has none of this cluster's current certificates.
 */
export async function prepareProfileCaUpdate({ authority }: Client, env: Environment): Promise<() => Promise<void>> {
	const readCaCerts = async () => (await authority.roots()).value.Roots.map(({ RootCert: certificate }) => certificate);
	const profile = readProfile(env);
	const currentCerts = new Set(await readCaCerts());

	const isSameCluster = profile?.authorities?.some((each) => currentCerts.has(each)) === true;
	if (profile === undefined || !isSameCluster) return async () => {};

	return async () => {
		await writeProfile(env, { ...profile, authorities: await readCaCerts() });
	};
}
