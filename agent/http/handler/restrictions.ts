import { ipNetworks } from "../../../lib/net/ip-networks.ts";
import type { HttpConfig } from "./options.ts";
import { plainText, type Reply } from "./reply.ts";

/** The restrictions from `http_config`, which are checked before each request to a known path. */
export interface Restrictions {
	/** Returns the rejection for a blocked path, or undefined. Applies to all methods. */
	checkPath(path: string): Reply | undefined;
	/**
	 * Whether `checkWrite` rejects any addresses. If not, callers can skip the slow lookup of the connection's address.
	 */
	readonly restrictsWrites: boolean;
	/**
	 * Returns the rejection for a write, or undefined if it is allowed. `address` is the connection's address; it is
	 * empty for a Unix socket, which may always write. `visitor` is the address of a client that came through the
	 * balancer (see `visitors.ts`), and must be allowed too.
	 */
	checkWrite(address: string, visitor?: string): Reply | undefined;
}

const blockedReply = plainText(403, "Endpoint is blocked by agent configuration");
const restrictedReply = plainText(403, "Access is restricted");

export function createRestrictions({ blockEndpoints = [], allowWriteFrom = [] }: HttpConfig): Restrictions {
	const allowedNetworks = ipNetworks(allowWriteFrom);
	return {
		checkPath: (path) => (blockEndpoints.some((prefix) => path.startsWith(prefix)) ? blockedReply : undefined),
		restrictsWrites: !allowedNetworks.isEmpty,
		checkWrite(address, visitor = "") {
			const isAllowed =
				allowedNetworks.isEmpty || [address, visitor].every((each) => each === "" || allowedNetworks.has(each));
			return isAllowed ? undefined : restrictedReply;
		},
	};
}
