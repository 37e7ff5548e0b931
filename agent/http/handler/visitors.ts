import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import { isLoopback } from "../../../lib/api/verdict/rules/addresses.ts";
import { outsideHeader } from "../../../lib/routes/web-ui.ts";
import { anonymousToken } from "../../security/policy/index.ts";
import type { HttpServerOptions } from "./options.ts";
import { plainText, type Reply } from "./reply.ts";

// A visitor is a client that reaches the agent through the web UI's route on the balancer. The balancer connects from
// loopback, so that route marks its requests with a header. Any client can send this header, so it must only ever
// reduce permissions.

const needsToken = plainText(403, "Permission denied: requests through the web UI's route require a token");
const needsAcls = plainText(403, "Permission denied: the web UI's route requires an agent with access control enabled");

/** Returns the visitor's address, which is never a loopback address, or undefined if the request is not marked. */
export function visitorAddress(headers: IncomingHttpHeaders): string | undefined {
	if (headers[outsideHeader] === undefined) return undefined;
	const address = String(headers["x-real-ip"]).replace(/^::ffff:/, "");
	return isIP(address) === 0 || isLoopback(address) ? "0.0.0.0" : address;
}

/**
 * Returns the rejection for a visitor without a token, because the default and anonymous tokens are meant for this
 * machine only. Fails with `ACL_NOT_FOUND`.
 */
export async function checkVisitor(ownToken: string, { permissions }: HttpServerOptions): Promise<Reply | undefined> {
	if (permissions === undefined) return needsAcls;
	if (ownToken === "") return needsToken;
	return (await permissions.permissionsOf(ownToken)).accessorId === anonymousToken.accessorId ? needsToken : undefined;
}
