import { isUnsafeInPath } from "../../api/key-names.ts";

/** The key or folder that a URL under `kv` refers to. */
export interface KeyLocation {
	/** The full name of a key or folder. */
	readonly name: string;
	/** Whether the form for a new key is open. */
	readonly isNew: boolean;
}

/**
 * Parses a URL path. `/kv/app/` is a folder, and `/kv/app/web.json` is a key. Consul's UI appends `/edit` to a key, and
 * `/create` to a folder for a new key. `?key=` carries keys that cannot be put in a path, or whose last segment is
 * `edit` or `create`.
 */
export function parseKeyLocation(path: readonly string[], keyParameter: string): KeyLocation {
	if (keyParameter !== "") return toLocation(keyParameter);

	const last = path.at(-1);
	if (last === "create") {
		const folders = path.slice(0, -1).map((part) => `${part}/`);
		return { ...toLocation(folders.join("")), isNew: true };
	}

	const segments = last === "edit" && path.length > 1 ? path.slice(0, -1) : path;
	return toLocation(segments.join("/"));
}

function toLocation(name: string): KeyLocation {
	return { name, isNew: false };
}

/** Returns whether the URL of a key needs `?key=`, because the name would be changed or misread as part of a path. */
export function needsParameter(name: string): boolean {
	return isUnsafeInPath(name) || /(?:^|\/)(?:edit|create)$/.test(name);
}
