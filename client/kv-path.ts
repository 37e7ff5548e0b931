/**
 * Normalizes a key the way agents store it: without a leading slash, double slashes, `.` or `..`. For example, `a//b`
 * and `a/b` are the same key.
 */
export function cleanKey(key: string): string {
	const segments: string[] = [];
	for (const part of key.split("/")) {
		if (part === "..") segments.pop();
		else if (part !== "" && part !== ".") segments.push(part);
	}
	return segments.join("/") + (key.endsWith("/") && segments.length > 0 ? "/" : "");
}

/** Returns the URL path `/v1/ENDPOINT/KEY`, with the key normalized and URL-encoded. */
export function kvPath(key: string, endpoint = "kv"): string {
	return `/v1/${endpoint}/${cleanKey(key).split("/").map(encodeURIComponent).join("/")}`;
}
