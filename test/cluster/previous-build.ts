import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { succeed } from "../support/programs.ts";
import releases from "../support/releases.json" with { type: "json" };

/** The commit of each release. */
export { releases };

/** The release from which a rolling upgrade works. */
export const lastRelease = Object.keys(releases).at(-1) as keyof typeof releases;

/** The builds depend on the installed packages, so `npm ci` removes them. */
const cache = resolve("node_modules/.cache/former-builds");

/**
 * Builds a commit from the git history, unless an earlier test already has. Returns its source directory, with the
 * build in dist/.
 */
async function previousCheckout(commit: string): Promise<string> {
	const dir = join(cache, commit);
	if (existsSync(dir)) return dir;
	mkdirSync(cache, { recursive: true });

	const work = mkdtempSync(`${dir}-`);
	try {
		const archive = join(work, "source.tar");
		await succeed("git", ["archive", `--output=${archive}`, commit]).catch((error: unknown) => {
			throw new Error(`failed to read commit ${commit}; in a shallow clone, run git fetch --unshallow`, {
				cause: error,
			});
		});
		await succeed("tar", ["-xf", archive, "-C", work]);
		symlinkSync(resolve("node_modules"), join(work, "node_modules"));
		await succeed(process.execPath, ["scripts/build.mjs", "disco"], { cwd: work, timeoutMs: 120_000 });
		// A test in another worker may have been faster.
		if (!existsSync(dir)) renameSync(work, dir);
	} finally {
		rmSync(work, { recursive: true, force: true });
	}

	return dir;
}

/** Returns the path of `disco.js` in the build of a commit. */
export async function previousBuild(commit = releases[lastRelease]): Promise<string> {
	return join(await previousCheckout(commit), "dist/disco.js");
}
