import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { streamOf } from "./http/stream.ts";
import type { StreamedAnswer } from "./http/transport.ts";
import { write } from "./http/write.ts";

type SnapshotFormat = "consul" | "consul-before-join";

/** `/v1/snapshot`: the whole state as one compressed file. */
export interface SnapshotClient {
	/**
	 * Returns a snapshot in pieces. Read it to the end or call `cancel()`. With `stale`, any server can create it. Consul can restore it with the
	 * format `consul`; the header `X-Disco-Left-Out` then says what Consul does not have. The format `consul-before-join` is for servers of Consul that
	 * the other agents have not joined yet: it leaves out the health of these agents, because Consul would remove their nodes.
	 */
	save(
		options?: CallOptions & { readonly stale?: boolean; readonly format?: SnapshotFormat | undefined },
	): Promise<StreamedAnswer>;
	/** Replaces the whole state by a snapshot. */
	restore(snapshot: Uint8Array, options?: CallOptions): Promise<void>;
}

export function createSnapshotClient(requester: Requester): SnapshotClient {
	const path = v1("snapshot");
	return {
		save: (options) => streamOf(requester, path, options, { stale: options?.stale, format: options?.format }),
		restore: (snapshot, options) => write(requester, path, options, { body: snapshot }),
	};
}
