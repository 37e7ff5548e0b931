import { type Client, HttpStatusError, isHttpStatus } from "../../client/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { ClusterStatus } from "../../protocol/api/index.ts";
import type { NoFacts } from "../facts.ts";
import { buildStatus, statusWithoutFacts } from "../status.ts";
import { readConsulFacts } from "./consul-facts.ts";
import { findPortConflict } from "./port-conflict.ts";
import { readStatus } from "./read-status.ts";

const requestTimeoutMs = 5_000;

/**
 * Returns the agent's status, or a status that says why the agent cannot be queried. Consul has no endpoint for the
 * status, so the same rules are applied to its other responses.
 */
export async function fetchStatus(client: Client): Promise<ClusterStatus> {
	try {
		const status = await readStatus(client, { compareClock: true }).catch(async (error: unknown) => {
			if (!isHttpStatus(error, 404)) throw error;
			return buildStatus(await readConsulFacts(client, Date.now), Date.now());
		});

		// There is no overview if the token may not read the agent. The refusal of this request names the permission.
		if (status.Overview === undefined) await client.agent.self({ timeoutMs: requestTimeoutMs });
		return status;
	} catch (error) {
		return describeFailedQuery(client, error);
	}
}

/** Returns the status for an agent that could not be queried. Rethrows an error that is not a failed request. */
export async function describeFailedQuery(client: Client, error: unknown): Promise<ClusterStatus> {
	const failure = classifyError(error);
	if (failure === undefined) throw error;

	// The agent may have failed to start because another program uses one of its ports.
	const conflict = failure.code === "agent-unreachable" ? await findPortConflict(client.address) : undefined;
	return statusWithoutFacts(conflict === undefined ? failure : { code: "port-taken", text: conflict }, Date.now());
}

/** Returns the problem that kept the facts from being collected, or undefined if the error is unexpected. */
function classifyError(error: unknown): NoFacts | undefined {
	const text = errorMessage(error);
	if (error instanceof HttpStatusError) {
		if (error.status === 401 || error.status === 403) return { code: "token-refused", text };
		return { code: "not-an-agent", text };
	}

	if (!(error instanceof DiscoError)) return undefined;
	if (errorCode(error) === "AGENT_UNREACHABLE") return { code: "agent-unreachable", text };
	if (errorCode(error) === "REQUEST_TIMEOUT") return { code: "agent-silent", text };
	return errorCode(error) === "ANSWER_INVALID" ? { code: "not-an-agent", text } : undefined;
}
