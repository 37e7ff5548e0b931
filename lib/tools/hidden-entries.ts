import type { Logger } from "../log/index.ts";

/** Maximum number of paths that are remembered. Further ones are not reported. */
const pathsMax = 1_000;

/**
 * Returns a function for the client's option `onAllHidden`. It logs once for each path that the answer is empty because of the token, as
 * a program that works with an empty list would otherwise give no hint.
 */
export function hiddenEntriesLog(
	log: Pick<Logger, "warn">,
): (path: string, why?: { readonly lacksToken: boolean }) => void {
	const told = new Set<string>();
	return (path, why) => {
		if (told.has(path) || told.size >= pathsMax) return;
		told.add(path);
		log.warn(
			why?.lacksToken === true
				? `the answer to ${path} is empty, and may hide entries because this program has no token and the agent denies by default; set CONSUL_HTTP_TOKEN_FILE or CONSUL_HTTP_TOKEN`
				: `the answer to ${path} is empty because the token may not read its entries: see disco acl explain GET ${path}`,
		);
	};
}
