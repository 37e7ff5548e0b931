import type { Logger } from "../../lib/log/index.ts";
import { explainTokenText } from "../api/matched-texts.ts";

/** Maximum number of paths to remember. Additional paths are not reported. */
const pathsMax = 1_000;

/**
 * Returns a callback for the client's `onAllHidden` option, which is called when ACLs have filtered all entries out of
 * a response. The callback logs a warning once per path. Without it, a program would silently work with an empty list.
 */
export function createHiddenEntriesWarner(
	log: Pick<Logger, "warn">,
): (path: string, cause?: { readonly lacksToken: boolean }) => void {
	const reported = new Set<string>();

	return (path, cause) => {
		if (reported.has(path) || reported.size >= pathsMax) return;
		reported.add(path);

		log.warn(
			cause?.lacksToken === true
				? `the response to ${path} is empty. Entries may be hidden, because this program has no token and the agent denies by default; set CONSUL_HTTP_TOKEN_FILE or CONSUL_HTTP_TOKEN`
				: `the response to ${path} is empty because the token is not allowed to read the entries; ${explainTokenText}, run: disco acl explain GET ${path}`,
		);
	};
}
