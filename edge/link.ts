import { isIPv4 } from "node:net";
import { DiscoError } from "../lib/errors.ts";
import type { Environment } from "./child.ts";

/**
 * Adds the port of the mTLS link between machines to the environment. On a single machine it is 0, which disables the
 * link. Also validates `DISCO_GATEWAY`. Error: `OPTION_INVALID`.
 */
export function withLinkPort(env: Environment, isSingle: boolean): Environment {
	const gateway = env["DISCO_GATEWAY"];
	if (gateway && !isIPv4(gateway)) throw new DiscoError("OPTION_INVALID", "DISCO_GATEWAY must be an IPv4 address");

	const port = isSingle ? "0" : env["DISCO_LINK_PORT"]?.trim() || "8303";
	return { ...env, DISCO_LINK_PORT: port };
}
