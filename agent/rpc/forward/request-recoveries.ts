import type { Clock, Connection } from "../../../lib/env/index.ts";
import { createDeadlines } from "../../util/deadlines.ts";
import { ConnectionStream } from "../wire/connection-stream.ts";
import { methods } from "../wire/methods.ts";
import { RpcStream } from "../wire/rpc-stream.ts";

/** A server's statement about the recoveries with `peers.json` in its log's history. */
export interface RecoveryReport {
	/** The ID of the server that makes the statement. */
	readonly id: string;
	readonly recoveryCount: number;
	/** Whether the caller is in that server's Raft configuration. */
	readonly listsCaller: boolean;
}

/**
 * Requests a server's report over a connection that is ready for msgpack-rpc, and then closes the connection. Fails
 * with the same errors as `RpcStream.call`.
 */
export async function requestRecoveries(
	connection: Connection,
	{ callerId, timeoutMs }: { readonly callerId: string; readonly timeoutMs: number },
	clock: Clock,
): Promise<RecoveryReport> {
	try {
		const stream = new RpcStream(new ConnectionStream(connection), createDeadlines(clock));
		const reply = await stream.call(methods.recoveries, { ID: callerId }, { timeoutMs });
		return { id: reply.ID, recoveryCount: reply.Count, listsCaller: reply.ListsCaller };
	} finally {
		await connection.close();
	}
}
