import { nearest } from "../../lib/text/nearest.ts";

/** Keys of a service that affect its registration. */
const readKeys = [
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

/** Other valid keys of a service that are similar to one of these. */
const otherKeys = new Set(["links", "models"]);

/**
 * Returns a key that was probably mistyped, and the key that was meant; undefined if there is none. Other unknown keys are
 * ignored, because they come from newer versions of Compose or do not affect the registration.
 */
export function mistypedKey(keys: readonly string[]): { readonly key: string; readonly meant: string } | undefined {
	for (const key of keys) {
		if (readKeys.includes(key) || otherKeys.has(key) || key.startsWith("x-")) continue;
		const meant = nearest(key, readKeys);
		if (meant !== undefined) return { key, meant };
	}
	return undefined;
}
