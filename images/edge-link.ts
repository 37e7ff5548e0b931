import { isIPv4 } from "node:net";
import { DiscoError } from "../lib/errors.ts";
import type { Environment } from "./child.ts";

/** Adds the port of the mTLS link to the environment; it is 0 on a single machine. Error: `OPTION_INVALID`. */
export function withLinkPort(env: Environment, isSingle: boolean): Environment {
	const gateway = env["DISCO_GATEWAY"];
	if (gateway && !isIPv4(gateway)) throw new DiscoError("OPTION_INVALID", "DISCO_GATEWAY must be an IPv4 address");
	return { ...env, DISCO_LINK_PORT: isSingle ? "0" : env["DISCO_LINK_PORT"]?.trim() || "8303" };
}
