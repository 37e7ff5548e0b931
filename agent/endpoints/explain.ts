import type { EndSignal } from "./options.ts";

/** A question about permissions that a client agent received over HTTP. */
export interface ExplainQuestion {
	/** The client agent's node. Some requests are about it if they name no other one. */
	readonly node: string;
	/** The token of the client that asks. */
	readonly token: string;
	/** The body of `POST /v1/acl/explain`. */
	readonly body: string;
}

/**
 * Returns the JSON that a server answers to `POST /v1/acl/explain`, and fails like this endpoint. Fails with `ACL_EXPLAIN_ELSEWHERE` if the
 * server cannot explain requests.
 */
export type Explain = (question: ExplainQuestion, signal: EndSignal) => Promise<string>;
