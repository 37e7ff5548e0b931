/** What a tool that keeps running does about the files that it generates. */
import { resolveDestination } from "./destination.ts";
import { type ClaimedFile, destinationClaims } from "./destination-claims.ts";
import { mountedFiles } from "./mounted-files.ts";

/**
 * Makes these the files of this process, instead of any earlier ones: no second tool may write them, and
 * `destinationProblem` covers them. Streams are left out. After the error `DESTINATION_IN_USE`, nothing has changed.
 */
export async function ownDestinations(requested: readonly ClaimedFile[]): Promise<void> {
	const files = requested.flatMap(resolveFile);
	await destinationClaims.set(files);

	mountedFiles.forget();
	for (const { path } of files) mountedFiles.watch(path, 0);
}

/** Lets the next tool start while this one still waits for its program to stop. */
export function releaseDestinations(): void {
	destinationClaims.release();
}

/** Returns why a reader of the files does not get their changes, if that is so. */
export function destinationProblem(): string | undefined {
	return mountedFiles.problem();
}

function resolveFile(file: ClaimedFile): readonly ClaimedFile[] {
	if (file.path === "") return [];

	try {
		const { path, isStream } = resolveDestination(file.path);
		return isStream ? [] : [{ ...file, path }];
	} catch {
		// The first write reports why the destination cannot be used.
		return [file];
	}
}
