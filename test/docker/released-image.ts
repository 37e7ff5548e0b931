import { lastRelease, releases } from "../cluster/previous-build.ts";
import { succeed } from "../support/programs.ts";

type Version = keyof typeof releases;

/** Builds the disco-edge image of a release from the git history, unless it exists. Returns its name. */
export async function releasedImage(version: Version = lastRelease): Promise<string> {
	const name = `disco-edge:${version}`;
	const build = `git archive ${releases[version]} | docker build --network=host --target=edge -t ${name} -`;
	await succeed("sh", ["-ec", `docker image inspect ${name} || ${build}`], { timeoutMs: 600_000 });
	return name;
}
