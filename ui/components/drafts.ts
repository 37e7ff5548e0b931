import { hasLoginEnded } from "../api/token.ts";

/**
 * Returns a store for unsaved input by its page's URL. It survives navigation, and makes the browser ask before it
 * closes the tab. It does not outlive a login.
 */
export function createDrafts<Draft>(): Map<string, Draft> {
	const drafts = new Map<string, Draft>();
	addEventListener("beforeunload", (event) => {
		if (drafts.size > 0 && !hasLoginEnded.peek()) event.preventDefault();
	});
	return drafts;
}
