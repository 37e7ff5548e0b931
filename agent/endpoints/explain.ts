import type { EndSignal } from "./options.ts";

/** A request to explain a permission decision, which a client agent received over HTTP and forwards to a server. */
export interface ExplainQuestion {
	/** The client agent's node. It is the default node for explained requests that do not specify one. */
	readonly node: string;
	/** The token of the HTTP client that sent the request. */
	readonly token: string;
	/** The body of `POST /v1/acl/explain`. */
	readonly body: string;
}

/**
 * Returns the JSON of a server's response to `POST /v1/acl/explain`, and fails with the same errors as that endpoint.
 * Fails with `ACL_EXPLAIN_ELSEWHERE` if the server cannot explain requests.
 */
export type Explain = (question: ExplainQuestion, signal: EndSignal) => Promise<string>;
