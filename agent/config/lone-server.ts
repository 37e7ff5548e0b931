import { isLoopbackIp } from "../../lib/net/loopback.ts";
import { deniesByDefault } from "./acl.ts";
import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/** Each of these keys shows that the user expects other machines. A secure cluster's identity sets `encrypt`. */
const clusterKeys = [
	"bind_addr",
	"serf_lan",
	"serf_wan",
	"advertise_addr",
	"advertise_addr_wan",
	"encrypt",
	"retry_join",
	"retry_join_wan",
	"start_join",
	"start_join_wan",
] as const satisfies readonly (keyof Fragment)[];

/**
 * Returns whether the agent is a server that bootstraps alone, and whose configuration names no address, key or other
 * machine. Its server port would give every machine all of its data, so it stays on loopback.
 */
export function isConfiguredAlone(
	fragment: Fragment,
	config: Pick<RuntimeConfig, "acl" | "bootstrap" | "compat" | "http">,
	{ isInImage }: { readonly isInImage: boolean },
): boolean {
	if (config.compat || !config.bootstrap || clusterKeys.some((key) => fragment[key]?.length)) return false;

	// Definitions for Consul's image let other containers join such a server. They stay as they are if their API already
	// gives those containers all data, because closing the other ports would then protect nothing.
	const { acl, http } = config;
	const isRemote = (address: string) => !isLoopbackIp(address) && !address.startsWith("unix:");
	const isApiOpen = http.port >= 0 && http.addresses.some(isRemote) && !deniesByDefault(acl);
	return !(isInImage && isApiOpen);
}
