import type { Clock } from "../../../lib/env/index.ts";
import type { PermissionsSource } from "../../security/policy/index.ts";
import type { RecordWrite } from "../handler/write-event.ts";
import type { Exchange } from "../wire/exchange.ts";
import { formatRemoteAddress, requestId, withoutSecrets } from "./request-log.ts";

const readMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
/**
 * Tools report their state to these paths every few seconds. These requests change no data, so they are not audited.
 */
const toolReportPattern = /^\/v1\/disco\/(?:announce|requests)(?:\?|$)/;

/**
 * Starts the audit record of a write. Call the returned function with the response status to complete it. Returns
 * undefined for reads and for the status reports of tools.
 */
export function startAudit(
	exchange: Exchange,
	token: string,
	deps: { readonly audit: RecordWrite; readonly permissions: PermissionsSource | undefined; readonly clock: Clock },
): ((status: number) => void) | undefined {
	const { method, url, headers } = exchange;
	if (readMethods.has(method) || toolReportPattern.test(url)) return undefined;

	// Look up the accessor ID now, because the write may delete its own token.
	const accessorIdPromise = lookUpAccessorId(token, deps.permissions);
	const id = requestId(headers);
	const request = {
		...(id === undefined ? {} : { id }),
		operation: method,
		endpoint: withoutSecrets(url),
		remote_addr: formatRemoteAddress(exchange),
		user_agent: headers["user-agent"] ?? "",
		host: headers.host ?? "",
	};

	return (status) => {
		const timestamp = new Date(deps.clock.nowMs()).toISOString();
		void accessorIdPromise.then((accessor_id) =>
			deps.audit({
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

/**
 * Returns the accessor ID of a token, or an empty string if the token is unknown or no server is reachable. The status
 * in the audit record shows which of the two happened.
 */
async function lookUpAccessorId(token: string, permissions: PermissionsSource | undefined): Promise<string> {
	try {
		return permissions === undefined ? "" : (await permissions.getPermissions(token)).accessorId;
	} catch {
		// The request itself fails with the same error, but it must still be recorded, so do not rethrow.
		return "";
	}
}
