import { ipNetworks } from "../../../lib/net/ip-networks.ts";
import type { HttpConfig } from "./options.ts";
import { plainText, type Reply } from "./reply.ts";

/** The restrictions from `http_config`, which are checked before each request to a known path. */
export interface Restrictions {
	/** Returns the refusal of a path, or undefined. It applies to all methods. */
	ofPath(path: string): Reply | undefined;
	/** Whether `ofWrite` refuses some addresses. Finding out a connection's address takes time. */
	readonly limitWrites: boolean;
	/** Returns the refusal of a method that writes, or undefined. `address` is that of the connection; empty for a Unix socket. A `visitor` must be allowed, too. */
	ofWrite(address: string, visitor?: string): Reply | undefined;
}

const blocked = plainText(403, "Endpoint is blocked by agent configuration");
const restricted = plainText(403, "Access is restricted");

export function createRestrictions({ blockEndpoints = [], allowWriteFrom = [] }: HttpConfig): Restrictions {
	const writers = ipNetworks(allowWriteFrom);
	return {
		ofPath: (path) => (blockEndpoints.some((prefix) => path.startsWith(prefix)) ? blocked : undefined),
		limitWrites: !writers.isEmpty,
		ofWrite(address, visitor = "") {
			return writers.isEmpty || [address, visitor].every((each) => each === "" || writers.has(each))
				? undefined
				: restricted;
		},
	};
}
