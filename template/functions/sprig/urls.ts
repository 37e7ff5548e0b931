import { type GoValue, goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { textMap } from "../values.ts";
import { textValue } from "./convert.ts";

/** Functions that split and join URLs. */
export const sprigUrlFunctions: FunctionFamily = {
	urlParse: goFunc("func(string) (map[string]any, error)", parseUrl),

	urlJoin: goFunc("func(map[string]any) (string, error)", (dict: ReadonlyMap<string, GoValue>) => {
		const parts = textMap(dict) ?? new Map<string, GoValue>();
		const part = (name: string) => textValue(parts.get(name) ?? "");

		const user = part("userinfo") === "" ? "" : `${part("userinfo")}@`;
		const authority = part("host") === "" && user === "" ? "" : `//${user}${part("host")}`;
		const slash = authority !== "" && part("path") !== "" && !part("path").startsWith("/") ? "/" : "";

		return [
			part("scheme") === "" ? "" : `${part("scheme")}:`,
			part("opaque") || `${authority}${slash}${encodeURI(part("path"))}`,
			part("query") === "" ? "" : `?${part("query")}`,
			part("fragment") === "" ? "" : `#${part("fragment")}`,
		].join("");
	}),
};

/** Matches `[SCHEME:][//[USERINFO@]HOST]PATH[?QUERY][#FRAGMENT]`, and captures the six parts. */
const urlPattern =
	/^(?:([a-zA-Z][a-zA-Z0-9+.-]*):)?(?:\/\/(?:([^@/?#]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;

function parseUrl(text: string): Map<string, GoValue> {
	rejectMalformedUrl(text);
	const parts = urlPattern.exec(text);
	if (parts === null) throw new Error(`unable to parse url: ${JSON.stringify(text)}`);

	const [, scheme = "", userinfo = "", host = "", path = "", query = "", fragment = ""] = parts;
	// In an opaque URL such as mailto:user@example.com, the text after the scheme is not a path.
	const isOpaque = scheme !== "" && !text.includes("//") && !path.startsWith("/");
	return new Map<string, GoValue>([
		["scheme", scheme.toLowerCase()],
		["host", host],
		["hostname", extractHostname(host)],
		["path", isOpaque ? "" : percentDecode(path)],
		["query", query],
		["opaque", isOpaque ? path : ""],
		["fragment", percentDecode(fragment)],
		["userinfo", userinfo],
	]);
}

/** Throws the same errors as Go's `url.Parse` for control characters and for an invalid scheme. */
function rejectMalformedUrl(text: string): void {
	const hasControlCharacter = /\p{Cc}/u.test(text);
	if (hasControlCharacter) throw urlParseError(text, "net/url: invalid control character in URL");

	const hasColonInFirstSegment = /^[^/?#]*:/.test(text);
	const hasValidScheme = /^[a-zA-Z][a-zA-Z0-9+.-]*:/.test(text);
	if (hasColonInFirstSegment && !hasValidScheme) {
		throw urlParseError(
			text,
			/^:/.test(text) ? "missing protocol scheme" : "first path segment in URL cannot contain colon",
		);
	}
}

/** Returns a host without its port, and without the brackets around an IPv6 address. */
function extractHostname(host: string): string {
	return host.replace(/:\d*$/, "").replace(/^\[|\]$/g, "");
}

function urlParseError(text: string, reason: string): Error {
	return new Error(`unable to parse url: parse ${JSON.stringify(text)}: ${reason}`);
}

function percentDecode(text: string): string {
	try {
		return decodeURIComponent(text);
	} catch {
		throw new Error(`unable to parse url: invalid URL escape in ${JSON.stringify(text)}`);
	}
}
