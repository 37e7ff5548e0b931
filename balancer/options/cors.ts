import template from "./cors.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, parseList } from "./values.ts";

export const cors: RouteOption<readonly string[]> = {
	label: "CORS",
	example: "https://shop.example.com",
	meaning:
		"lets pages from these origins, or from any origin with `*`, [read the responses](#security-headers-and-cors)",
	read: (text) => (text === "*" ? [text] : parseList(text).map(parseOrigin)),
	describe: (origins) => `CORS for ${origins.join(", ")}`,
	fields: (origins = []) => ({ Origins: origins }),
	template,
};

/**
 * Returns an origin in the form in which browsers send it. Apps may use custom schemes, such as
 * `capacitor://localhost`.
 */
function parseOrigin(text: string): string {
	const url = /^[^/]+:\/\/[^/?#@]+\/?$/.test(text) && URL.canParse(text) ? new URL(text) : undefined;
	const origin = url === undefined ? "" : `${url.protocol}//${url.host}`.toLowerCase();
	if (/^[a-z][a-z0-9+.-]*:\/\/[\w.:[\]-]+$/.test(origin)) return origin;
	throw invalidValue("* or a list of origins without paths or wildcards, such as https://shop.example.com");
}
