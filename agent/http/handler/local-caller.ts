import { isLoopbackPeer } from "../../../lib/net/loopback.ts";
import type { ApiRequest } from "./route.ts";
import { visitorAddress } from "./visitors.ts";

/**
 * Returns whether a program on this machine has sent the request, and has not merely forwarded it as a proxy.
 * `isOwnAddress` recognizes this machine's addresses other than loopback.
 */
export function isLocalCaller(
	request: Pick<ApiRequest, "connectionAddress" | "headers">,
	isOwnAddress: (address: string) => boolean = () => false,
): boolean {
	const { headers } = request;
	if (headers["x-forwarded-for"] !== undefined || visitorAddress(headers) !== undefined) return false;

	const address = request.connectionAddress();
	const isUnixSocket = address === "";
	return isUnixSocket || isLoopbackPeer(address) || isOwnAddress(address);
}
