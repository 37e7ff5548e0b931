import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import { isLoopback } from "../../../lib/api/verdict/rules/addresses.ts";
import { outsideHeader } from "../../../lib/routes/web-ui.ts";
import { anonymousToken } from "../../security/policy/index.ts";
import type { HttpServerOptions } from "./options.ts";
import { plainText, type Reply } from "./reply.ts";

// The balancer reaches the agent from loopback, so the route of the web UI marks its requests. Any client can send the mark, so it must only
// take rights away.

const needsToken = plainText(403, "Permission denied: requests through the route of the web UI need a token");
const needsAcls = plainText(403, "Permission denied: the route of the web UI needs an agent with access control");

/** Returns the visitor's address, which is never on loopback; undefined if the request is not marked. */
export function visitorOf(headers: IncomingHttpHeaders): string | undefined {
	if (headers[outsideHeader] === undefined) return undefined;
	const address = String(headers["x-real-ip"]).replace(/^::ffff:/, "");
	return isIP(address) === 0 || isLoopback(address) ? "0.0.0.0" : address;
}

/** Refuses a visitor without a token, because the default token and the anonymous one are meant for this machine. Fails with `ACL_NOT_FOUND`. */
export async function visitorRefusal(ownToken: string, { permissions }: HttpServerOptions): Promise<Reply | undefined> {
	if (permissions === undefined) return needsAcls;
	if (ownToken === "") return needsToken;
	return (await permissions.permissionsOf(ownToken)).accessorId === anonymousToken.accessorId ? needsToken : undefined;
}
