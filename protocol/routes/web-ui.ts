import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { quoteShort } from "../../lib/text/index.ts";
import { parseRouteAddress, type RouteAddress } from "./address.ts";

/** The web UI's route sets this header, so that the agent does not treat its requests as local. */
export const outsideHeader = "x-disco-outside";

/** Parses `DISCO_UI`. Returns undefined if it is empty. Error: `OPTION_INVALID`. */
export function parseUiAddress(text = ""): RouteAddress | undefined {
	if (text.trim() === "") return undefined;

	let address: RouteAddress;
	try {
		address = parseRouteAddress(text);
	} catch (error) {
		throw new DiscoError("OPTION_INVALID", `DISCO_UI: ${errorMessage(error)}`);
	}

	const { scheme, host, path } = address;
	// The UI needs a dedicated host, because other applications on the same host could read the token that the browser
	// stores. So the only path allowed is the one at which the UI is served anyway.
	const isSingleHost = /^[^*]+\./.test(host);
	const coversWholeHost = path === "" || path === "/ui";
	if (scheme.startsWith("http") && isSingleHost && coversWholeHost) return { ...address, path: "" };

	throw new DiscoError(
		"OPTION_INVALID",
		`DISCO_UI: ${quoteShort(text)} is not a host name; the web UI needs a dedicated one, such as disco.example.com`,
	);
}
