import type { RouteOption } from "./option.ts";
import template from "./proxy-protocol.ctmpl";
import { invalidValue } from "./values.ts";

/** The options on HAProxy's `server` lines, by the version of the PROXY protocol. */
export const proxyProtocolLines = { v1: "send-proxy", v2: "send-proxy-v2" };

export const proxyProtocol: RouteOption<keyof typeof proxyProtocolLines> = {
	label: "PROXY_PROTOCOL",
	example: "v2",
	meaning: "sends the client's address to a `tcp://` or `tls://` instance, in the PROXY protocol `v1` or `v2`",
	read(text) {
		const version = text.toLowerCase();
		if (version !== "v1" && version !== "v2" && version !== "false") throw invalidValue("v1, v2 or false");
		return version === "false" ? undefined : version;
	},
	// Without the balancer's header, the instance would believe one that a client sends.
	rejects: "requests",
	changesAccess: true,
	worksWithTcp: true,
	describe: (version) => `PROXY protocol ${version}`,
	fields: (version) => ({ ProxyProtocol: version ?? "" }),
	template,
};
