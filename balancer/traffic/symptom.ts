/** The meaning of a logged request for the health of its route. */
export type Symptom =
	/** The instance has failed, and HAProxy's counters show it. */
	| "failed"
	/** The instance has failed, but the counters show a success: a gRPC error, or a truncated response. */
	| "failed-late"
	/**
	 * The client waited for the response, and left before it arrived. `AbandonedRequests` decides if that is a failure.
	 */
	| "abandoned"
	/** The client left at once, or during an upload. That says nothing about the instance. */
	| "cancelled"
	/** The request waited for an instance (`ROUTE_HOLD`), but none became available. */
	| "hold-expired"
	/** The client left while its request was held. The route has lost a visitor, but the instance is not to blame. */
	| "left-during-hold"
	/** The forward auth service has failed or did not respond. */
	| "login-failed"
	/** The client left while it was waiting for the forward auth service. */
	| "login-abandoned";
