import type { EndSignal } from "./options.ts";

/** A question about permissions that a client agent received over HTTP. */
export interface ExplainQuestion {
	/** The client agent's node. Some requests default to it if they do not specify a node. */
	readonly node: string;
	/** The token of the client that sent the question. */
	readonly token: string;
	/** The body of `POST /v1/acl/explain`. */
	readonly body: string;
}

/**
 * Returns the JSON of a server's response to `POST /v1/acl/explain`, and fails with the same errors as that endpoint.
 * Fails with `ACL_EXPLAIN_ELSEWHERE` if the server cannot explain requests.
 */
export type Explain = (question: ExplainQuestion, signal: EndSignal) => Promise<string>;
