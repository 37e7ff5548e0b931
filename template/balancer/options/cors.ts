import template from "./cors.ctmpl";
import type { RouteOption } from "./option.ts";
import { listOf, wrong } from "./values.ts";

export const cors: RouteOption<readonly string[]> = {
	label: "CORS",
	example: "https://shop.example.com",
	meaning: "lets pages of these origins, or of all with `*`, [read the responses](#security-headers-and-cors)",
	read: (text) => (text === "*" ? [text] : listOf(text).map(originOf)),
	describe: (origins) => `CORS for ${origins.join(", ")}`,
	fields: (origins = []) => ({ Origins: origins }),
	template,
};

/** Returns an origin as browsers send it. Apps have schemes of their own, such as `capacitor://localhost`. */
function originOf(text: string): string {
	const url = /^[^/]+:\/\/[^/?#@]+\/?$/.test(text) && URL.canParse(text) ? new URL(text) : undefined;
	const origin = url === undefined ? "" : `${url.protocol}//${url.host}`.toLowerCase();
	if (/^[a-z][a-z0-9+.-]*:\/\/[\w.:[\]-]+$/.test(origin)) return origin;
	throw wrong("* or a list of origins without paths or wildcards, such as https://shop.example.com");
}
