import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import { isLoopbackIp } from "../../../lib/net/loopback.ts";
import { outsideHeader } from "../../../protocol/routes/web-ui.ts";
import { anonymousToken } from "../../security/policy/index.ts";
import type { HttpServerOptions } from "./options.ts";
import { plainText, type Reply } from "./reply.ts";

// A visitor is a client that reaches the agent from outside, through the balancer's route for the web UI. The balancer
// connects from loopback, so such requests would look local; the route therefore marks them with a header. Any client
// can send this header, so it must only ever reduce permissions.

const tokenRequiredReply = plainText(403, "Permission denied: requests through the web UI's route require a token");
const aclsRequiredReply = plainText(
	403,
	"Permission denied: the web UI's route requires an agent with access control enabled",
);

/**
 * Returns the visitor's IP address, or undefined if the request is not from a visitor. An invalid or loopback address
 * is replaced with `0.0.0.0`, so that a visitor is never treated as local.
 */
export function visitorAddress(headers: IncomingHttpHeaders): string | undefined {
	if (headers[outsideHeader] === undefined) return undefined;
	const address = String(headers["x-real-ip"]).replace(/^::ffff:/, "");
	return isIP(address) === 0 || isLoopbackIp(address) ? "0.0.0.0" : address;
}

/**
 * Returns a 403 reply unless ACLs are enabled and the visitor has sent a token other than the anonymous one. The
 * default and anonymous tokens are meant for local clients only. Fails with `ACL_NOT_FOUND` for an unknown token.
 */
export async function checkVisitor(
	explicitToken: string,
	{ permissions }: HttpServerOptions,
): Promise<Reply | undefined> {
	if (permissions === undefined) return aclsRequiredReply;
	if (explicitToken === "") return tokenRequiredReply;

	const { accessorId } = await permissions.getPermissions(explicitToken);
	return accessorId === anonymousToken.accessorId ? tokenRequiredReply : undefined;
}
