import { decodePercent } from "./query-string.ts";

/**
 * The result of checking a path before its route is looked up. The rules are those of Go's ServeMux, plus Consul's own
 * check.
 *
 * `refused`: the path contains unprintable characters or invalid escapes. `why` is the response body, which is empty
 * for unprintable characters, as in Consul.
 *
 * `moved`: the path contains `//`, `/./` or `/../`, and is redirected to the clean path.
 *
 * `good`: `path` is the decoded path.
 */
type PathCheckResult =
	| { readonly kind: "refused"; readonly why: string }
	| { readonly kind: "moved"; readonly location: string }
	| { readonly kind: "good"; readonly path: string };

/**
 * Matches paths without escapes, empty segments or segments that start with a dot. Most paths are like this, and they
 * need no other checks.
 */
const plainPathPattern = /^(?:\/[\w:~!$&'()*+,;=@-][\w.:~!$&'()*+,;=@-]*)+\/?$/;

/**
 * Checks and decodes a path. `allowUnprintable` is the `disable_http_unprintable_char_filter` setting. Invalid escapes
 * are always rejected.
 */
export function checkRequestPath(rawPath: string, allowUnprintable = false): PathCheckResult {
	if (plainPathPattern.test(rawPath)) return { kind: "good", path: rawPath };

	const path = decodePercent(rawPath);
	if (path === undefined) {
		const isMalformed = /%(?![0-9a-f]{2})/i.test(rawPath);
		return { kind: "refused", why: isMalformed ? "400 Bad Request" : "The path is not valid UTF-8.\n" };
	}
	if (!allowUnprintable && !isPrintable(path)) return { kind: "refused", why: "" };

	// Clean the raw path, not the decoded one, so that a key can contain two slashes in a row if they are escaped.
	const clean = cleanPath(rawPath);
	return clean === rawPath ? { kind: "good", path } : { kind: "moved", location: clean };
}

/** Resolves `.` and `..`, and removes empty segments. A trailing slash is preserved. */
export function cleanPath(path: string): string {
	const segments: string[] = [];
	for (const segment of path.split("/")) {
		if (segment === "" || segment === ".") continue;
		if (segment === "..") segments.pop();
		else segments.push(segment);
	}

	const clean = `/${segments.join("/")}`;
	return path.endsWith("/") && clean !== "/" ? `${clean}/` : clean;
}

/**
 * Returns the path and query of a request target. Clients that are configured to use a proxy send the whole URL (RFC
 * 9112 section 3.2.2).
 */
export function withoutOrigin(target: string): string {
	const [origin] = /^https?:\/\/[^/?]*/i.exec(target) ?? [];
	if (origin === undefined) return target;
	const rest = target.slice(origin.length);
	return rest.startsWith("/") ? rest : `/${rest}`;
}

/** The characters of Go's `unicode.IsPrint`: letters, marks, numbers, punctuation, symbols and the ASCII space. */
const printable = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

/** Returns whether Consul accepts the text in a path, and therefore as a key. */
export function isPrintable(text: string): boolean {
	return printable.test(text);
}
