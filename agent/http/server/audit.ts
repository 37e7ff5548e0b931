import type { Clock } from "../../../lib/env/index.ts";
import type { PermissionsSource } from "../../security/policy/index.ts";
import type { RecordWrite } from "../handler/write-event.ts";
import type { Exchange } from "../wire/exchange.ts";
import { remoteOf, requestId, withoutSecrets } from "./request-log.ts";

const reads: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
/** Tools report their state here every few seconds, which changes nothing. */
const announcements = /^\/v1\/disco\/(?:announce|requests)(?:\?|$)/;

/** Begins to record a write. Call the result with the status of the answer. Returns undefined for reads and for reports of tools. */
export function auditOf(
	exchange: Exchange,
	token: string,
	parts: { readonly audit: RecordWrite; readonly permissions: PermissionsSource | undefined; readonly clock: Clock },
): ((status: number) => void) | undefined {
	const { method, url, headers } = exchange;
	if (reads.has(method) || announcements.test(url)) return undefined;
	// The write may delete its own token.
	const author = accessorOf(token, parts.permissions);
	const id = requestId(headers);
	const request = {
		...(id === undefined ? {} : { id }),
		operation: method,
		endpoint: withoutSecrets(url),
		remote_addr: remoteOf(exchange),
		user_agent: headers["user-agent"] ?? "",
		host: headers.host ?? "",
	};
	return (status) => {
		const timestamp = new Date(parts.clock.nowMs()).toISOString();
		void author.then((accessor_id) =>
			parts.audit({
				type: "HTTPEvent",
				timestamp,
				auth: { accessor_id },
				request,
				response: { status: String(status) },
				stage: "OperationComplete",
			}),
		);
	};
}

/** Returns the accessor ID of a token, or an empty text if it is unknown or no server can be asked. The status of the answer says which. */
async function accessorOf(token: string, permissions: PermissionsSource | undefined): Promise<string> {
	try {
		return permissions === undefined ? "" : (await permissions.permissionsOf(token)).accessorId;
	} catch {
		// The request fails for the same reason, and must be recorded nevertheless.
		return "";
	}
}
