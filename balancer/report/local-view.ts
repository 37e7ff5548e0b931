import { rm } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Activity } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { type LocalRoutes, localRoutesFile } from "../../protocol/routes/local-routes.ts";

const pollMs = 2_000;

/**
 * Keeps this balancer's report of its routes in a file for as long as `read` returns one, and removes the file
 * otherwise. The file lets the routes be inspected while the cluster has no leader to report them to. Runs until the
 * signal is aborted.
 */
export async function maintainLocalRoutesFile(
	dataDir: string,
	read: () => Omit<LocalRoutes, "Host"> | undefined,
	{ activity, log, signal }: { readonly activity: Activity; readonly log: Logger; readonly signal: AbortSignal },
): Promise<void> {
	const path = join(dataDir, localRoutesFile);
	// The file may be left over from a previous process. For as long as it may exist, the loop keeps polling.
	for (let fileMayExist = true; !signal.aborted; await activity.pause(pollMs, signal, { hasWork: fileMayExist })) {
		const report = read();
		try {
			if (report !== undefined)
				await writeFileAtomic(path, JSON.stringify({ ...report, Host: hostname() }), { mode: 0o600 });
			else if (fileMayExist) await rm(path, { force: true });
			fileMayExist = report !== undefined;
		} catch (error) {
			log.warn(`routes: cannot update ${path}: ${errorMessage(error)}`);
		}
	}
}
