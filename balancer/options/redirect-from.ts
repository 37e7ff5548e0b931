import { parseRouteAddress } from "../../protocol/routes/index.ts";
import type { RouteOption } from "./option.ts";
import { invalidValue, parseList } from "./values.ts";

export const redirectFrom: RouteOption<readonly string[]> = {
	label: "REDIRECT_FROM",
	example: "www.example.com",
	meaning: "redirects these hosts to the first address",
	read: (text) => [...new Set(parseList(text).map(readHost))],
};

/** Reads a host, which may be written as a URL. */
function readHost(text: string): string {
	const { scheme, host, path } = parseRouteAddress(text);
	if (!scheme.startsWith("http") || path !== "")
		throw invalidValue("a list of hosts without paths, such as www.example.com");
	return host;
}
