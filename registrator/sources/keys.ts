import { nearest } from "../../lib/text/nearest.ts";

/** The keys of a Compose service that affect its registration. */
const relevantKeys = [
	"container_name",
	"env_file",
	"environment",
	"expose",
	"extends",
	"hostname",
	"image",
	"label_file",
	"labels",
	"network_mode",
	"networks",
	"ports",
	"profiles",
];

/** Valid service keys that would otherwise be mistaken for typos of the keys above. */
const lookalikeKeys = new Set(["links", "models"]);

/**
 * Returns the first key that looks like a typo, together with the key that was probably meant, or undefined if there is
 * no such key. Other unknown keys are ignored, because they come from newer versions of Compose or do not affect
 * registration.
 */
export function findMistypedKey(
	keys: readonly string[],
): { readonly key: string; readonly suggestion: string } | undefined {
	for (const key of keys) {
		if (relevantKeys.includes(key) || lookalikeKeys.has(key) || key.startsWith("x-")) continue;
		const suggestion = nearest(key, relevantKeys);
		if (suggestion !== undefined) return { key, suggestion };
	}
	return undefined;
}
