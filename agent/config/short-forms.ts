import { isProviderText } from "../../lib/cloud/index.ts";
import type { Fragment } from "./keys.ts";

const addressLists = ["recursors", "retry_join", "retry_join_wan", "start_join", "start_join_wan"] as const;

/**
 * Normalizes shorthand in the settings. In address lists, `:8301` becomes `127.0.0.1:8301`, and a string such as `a,b`
 * becomes two entries. Whitespace is removed from the gossip key, because a pasted key may contain line breaks.
 */
export function withShortFormsExpanded(fragment: Fragment): Fragment {
	const lists = addressLists.flatMap((key) => {
		const texts = fragment[key]
			// A cloud auto-join entry (`provider=aws ...`) is not an address, so it is not split.
			?.flatMap((text) => (isProviderText(text) ? [text] : text.split(",")))
			.map((text) => text.trim().replace(/^(?=:\d+$)/, "127.0.0.1"));
		return texts === undefined ? [] : [[key, texts.filter((text) => text !== "")] as const];
	});

	return {
		...fragment,
		...Object.fromEntries(lists),
		...(fragment.encrypt === undefined ? {} : { encrypt: fragment.encrypt.replaceAll(/\s/g, "") }),
	};
}
