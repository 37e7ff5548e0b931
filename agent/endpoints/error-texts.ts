import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { noLeaderText } from "../../protocol/api/matched-texts.ts";

/** Returns the error for a datacenter with no known servers. */
export function datacenterUnknown(datacenter: string): DiscoError {
	return new DiscoError("DATACENTER_UNKNOWN", `no path to datacenter ${JSON.stringify(datacenter)}`);
}

/**
 * Returns the text that Consul sends for an error. The texts must match exactly, because HTTP clients and other agents
 * compare some of them.
 */
export function consulErrorText(error: unknown): string {
	if (!(error instanceof DiscoError)) return errorMessage(error);
	// oxlint-disable-next-line typescript/switch-exhaustiveness-check -- most codes need no text of their own
	switch (error.code) {
		case "DATACENTER_UNKNOWN":
			return "No path to datacenter";
		case "NO_LEADER":
			return noLeaderText;
		case "SERVERS_UNKNOWN":
			return "No known Consul servers";
		case "SERVER_OVERLOADED":
			// Consul's client agents respond with 429 when they see this text.
			return "RPC rate limit exceeded";
		case "SESSION_UNKNOWN":
			return `raft apply failed: ${error.message}`;
		case "FILTER_INVALID":
			return `Failed to create boolean expression evaluator: ${error.message}`;
		default:
			return error.message;
	}
}
