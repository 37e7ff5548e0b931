/**
 * Normalizes a key the way agents store it: without a leading slash, double slashes, `.` or `..`. For example, `a//b`
 * and `a/b` are the same key.
 */
export function cleanKey(key: string): string {
	const kept: string[] = [];
	for (const part of key.split("/")) {
		if (part === "..") kept.pop();
		else if (part !== "" && part !== ".") kept.push(part);
	}
	return kept.join("/") + (key.endsWith("/") && kept.length > 0 ? "/" : "");
}

/** Returns the URL path `/v1/ENDPOINT/KEY`, with the key normalized and URL-encoded. */
export function kvPath(key: string, family = "kv"): string {
	return `/v1/${family}/${cleanKey(key).split("/").map(encodeURIComponent).join("/")}`;
}
