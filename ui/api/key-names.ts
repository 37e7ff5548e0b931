/**
 * Returns whether a key cannot be put in a URL path. Browsers and proxies normalize paths, which would change a key
 * that has a leading slash, a double slash, or a `.` or `..` segment.
 */
export function isUnsafeInPath(key: string): boolean {
	return /^\/|\/\//.test(key) || key.split("/").some(isDotSegment);
}

/** Returns whether a browser would drop this segment from a path, even if it is percent-encoded. */
export function isDotSegment(part: string): boolean {
	return part === "." || part === "..";
}

/** Returns the folder that contains a key or a folder: `app/` for both `app/port` and `app/db/`. */
export function parentFolder(name: string): string {
	return name.slice(0, name.replace(/\/$/, "").lastIndexOf("/") + 1);
}

/** Returns the last segment of a key or folder name. A folder keeps its trailing slash. */
export function baseName(name: string): string {
	return name.slice(parentFolder(name).length);
}

/** Returns the folders above a key or folder, the outermost one first. */
export function foldersAbove(name: string): readonly string[] {
	const folder = parentFolder(name);
	return folder === "" ? [] : [...foldersAbove(folder), folder];
}

/** Returns whether a name refers to a folder. The empty name is the root folder. */
export function isFolder(name: string): boolean {
	return name === "" || name.endsWith("/");
}
