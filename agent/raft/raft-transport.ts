import type { Call, Response } from "./core/index.ts";

/** The bytes that follow a snapshot request. */
export interface StateStream {
	readonly sizeBytes: number;
	readonly pieces: Iterable<Uint8Array>;
}

/** Sends requests to the other servers. */
export interface RaftTransport {
	/**
	 * Sends a call and resolves with its reply. Rejects if the connection fails or the call times out. Calls with entries
	 * must arrive at a server in the order in which they were sent, but heartbeats must not be queued behind them.
	 * `state` accompanies a snapshot request, whose timeout grows with the size of the state.
	 */
	call(call: Call, state?: StateStream): Promise<Response>;
}
