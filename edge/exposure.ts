// Decides who can reach the web UI and the metrics of disco-edge.
import { isIP } from "node:net";
import { DiscoError } from "../lib/errors.ts";
import { tryParseListenAddress } from "../lib/net/listen-address.ts";
import { quoteShort } from "../lib/text/index.ts";
import { routeAddressText } from "../protocol/routes/address.ts";
import { namedNetworks, parseNetwork } from "../protocol/routes/network.ts";
import { outsideHeader, parseUiAddress } from "../protocol/routes/web-ui.ts";
import type { Environment } from "./child.ts";

/** The maximum length of a service's metadata value, in which the allowlist is stored. */
const metaLengthMax = 512;
const clusterPorts = [8300, 8301, 8302, 8303, 8500, 8600];

/**
 * Returns the web UI's host, and the service metadata that defines its route. Returns undefined if `DISCO_UI` is empty.
 * Error: `OPTION_INVALID`.
 */
export function parseUiRoute(env: Environment) {
	const address = parseUiAddress(env["DISCO_UI"]);
	const allowlist = parseAllowlist(env["DISCO_UI_ALLOW"]);
	if (address === undefined) return undefined;

	// The header marks the route's requests as coming from outside.
	const meta = {
		route: routeAddressText(address),
		route_allow: allowlist,
		[`route_request_header_${outsideHeader.replaceAll("-", "_")}`]: "1",
	};
	return { host: address.host, meta };
}

/** Validates `DISCO_UI_ALLOW` and returns it as a comma-separated list. The default is `lan`. */
function parseAllowlist(text = ""): string {
	const names: readonly string[] = text.match(/[^\s,]+/g) ?? ["lan"];
	const invalidName = names.find((name) => !namedNetworks.has(name.toLowerCase()) && parseNetwork(name) === undefined);
	if (invalidName !== undefined)
		throw optionError(
			`DISCO_UI_ALLOW: invalid value ${quoteShort(invalidName)}; expected an IP address, a network such as 10.0.0.0/8, lan, cloudflare or tailscale`,
		);

	if (names.join().length > metaLengthMax)
		throw optionError(`DISCO_UI_ALLOW is longer than ${metaLengthMax} characters; combine addresses into networks`);
	return names.join();
}

/** Parses `DISCO_METRICS`. Returns undefined if it is empty. Error: `OPTION_INVALID`. */
export function parseMetricsAddress(env: Environment): ReturnType<typeof tryParseListenAddress> {
	const text = env["DISCO_METRICS"]?.trim() ?? "";
	if (text === "") return undefined;

	const address = tryParseListenAddress(text.replace(/^localhost:/, ""));
	// Reject port 1, because a user who sets DISCO_METRICS=1 means "on" and has to be told to specify an address.
	if (address === undefined || address.port <= 1 || isIP(address.host) === 0)
		throw optionError(`DISCO_METRICS: ${quoteShort(text)} is not an IP address with a port, such as 127.0.0.1:9480`);

	const reservedPorts = [...clusterPorts, Number(env["DISCO_HTTP_PORT"] || 80), Number(env["DISCO_HTTPS_PORT"] || 443)];
	if (reservedPorts.includes(address.port))
		throw optionError(`DISCO_METRICS: disco-edge needs port ${address.port} itself; choose another port, such as 9480`);
	return address;
}

function optionError(text: string): DiscoError {
	return new DiscoError("OPTION_INVALID", text);
}
