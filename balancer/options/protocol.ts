import type { RouteOption } from "./option.ts";
import template from "./protocol.ctmpl";
import { invalidValue } from "./values.ts";

/**
 * The options on HAProxy's `server` lines, by the protocol that the instance speaks. Certificates are not verified,
 * because containers rarely have one for their IP address.
 */
export const serverLines = { http: "", h2c: "proto h2", https: "ssl verify none sni var(txn.server_name)" };

/**
 * HAProxy 3.2 does not retry a call whose h2c connection was refused. So such a server gets calls only while this check
 * finds it listening.
 */
export const h2cCheck = "check rise 1 fall 1 inter 2s fastinter 200ms downinter 200ms";

export const protocol: RouteOption<"h2c" | "https"> = {
	label: "PROTOCOL",
	example: "h2c",
	meaning: "sets the instance's protocol: `h2c` for gRPC, or `https`. The instance's certificate is not verified",
	read(text) {
		const name = text.toLowerCase();
		if (name !== "http" && name !== "https" && name !== "h2c") throw invalidValue("http, https or h2c");
		return name === "http" ? undefined : name;
	},
	changesAccess: true,
	describe: (name) => `protocol ${name}`,
	fields: (name) => ({ Protocol: name ?? "http" }),
	template,
};
