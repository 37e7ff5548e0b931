import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { succeed } from "../support/programs.ts";

/** The build from which clusters are upgraded in tests: the oldest released one. */
const formerCommit = "cce24ccbe3c3b79ac6b92faa04b79f2b3254ef8a";

/** The builds depend on the installed packages, so `npm ci` removes them. */
const cache = resolve("node_modules/.cache/former-builds");

/** Builds a commit from the git history, unless an earlier test has. Returns the folder of its source, which has the build in dist/. */
async function formerCheckout(commit: string): Promise<string> {
	const folder = join(cache, commit);
	if (existsSync(folder)) return folder;
	mkdirSync(cache, { recursive: true });
	const work = mkdtempSync(`${folder}-`);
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
		if (!existsSync(folder)) renameSync(work, folder);
	} finally {
		rmSync(work, { recursive: true, force: true });
	}
	return folder;
}

/** Returns the path of `disco.js` in the build of a commit. */
export async function formerBuild(commit = formerCommit): Promise<string> {
	return join(await formerCheckout(commit), "dist/disco.js");
}
