import { isProviderText } from "../../lib/cloud/index.ts";
import type { Fragment } from "./keys.ts";

const addressLists = ["recursors", "retry_join", "retry_join_wan", "start_join", "start_join_wan"] as const;

/**
 * Expands `:8301` to `127.0.0.1:8301`, splits lists that are written as one string (`a,b`), and removes line breaks
 * from a pasted gossip key.
 */
export function withShortFormsExpanded(given: Fragment): Fragment {
	const lists = addressLists.flatMap((key) => {
		const texts = given[key]
			// A cloud provider's settings are not split.
			?.flatMap((text) => (isProviderText(text) ? [text] : text.split(",")))
			.map((text) => text.trim().replace(/^(?=:\d+$)/, "127.0.0.1"));
		return texts === undefined ? [] : [[key, texts.filter((text) => text !== "")] as const];
	});

	return {
		...given,
		...Object.fromEntries(lists),
		...(given.encrypt === undefined ? {} : { encrypt: given.encrypt.replaceAll(/\s/g, "") }),
	};
}
