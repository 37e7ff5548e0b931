import { HttpStatusError } from "../../client/index.ts";

/** The reason why data is missing. `code` is for programs, and `text` is for people. */
export interface Reason {
	/**
	 * - `absent`: the data does not exist.
	 * - `denied`: the token is not allowed to read it.
	 * - `no_datacenter`: its datacenter is unknown or cannot be reached.
	 * - `unreachable`: the agent cannot be reached.
	 * - `error`: the read failed for another reason.
	 * - `asked`: the request was sent, but there is no response yet.
	 */
	readonly code: "absent" | "denied" | "no_datacenter" | "unreachable" | "error" | "asked";
	readonly text: string;
}

/** The agent has reported that the data does not exist. */
export const absentReason: Reason = { code: "absent", text: "does not exist" };
/** The agent has not responded yet. */
export const noResponseReason: Reason = { code: "asked", text: "no response yet" };

/** Returns the reason for a failed read. */
export function classifyReadError(error: Error & { readonly code?: string }): Reason {
	if (error.code === "READ_DENIED") return { code: "denied", text: error.message };
	if (error.code === "VAULT_SECRET_MISSING") return { code: "absent", text: error.message };
	if (error.code === "VAULT_STATUS" && "status" in error && error.status === 403)
		return { code: "denied", text: error.message };

	if (error instanceof HttpStatusError) {
		if (error.status === 403) return { code: "denied", text: `the token lacks permission: ${error.body}` };
		if (/no path to datacenter/i.test(error.body)) {
			return { code: "no_datacenter", text: "unknown datacenter" };
		}
	}

	return { code: error.code === "AGENT_UNREACHABLE" ? "unreachable" : "error", text: error.message };
}
