import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { openStream } from "./http/stream.ts";
import type { StreamedAnswer } from "./http/transport.ts";
import { write } from "./http/write.ts";

/** A snapshot format for migrating to Consul. `SnapshotClient.save` explains the two values. */
type SnapshotFormat = "consul" | "consul-before-join";

/** `/v1/snapshot`: the whole state as one compressed file. */
export interface SnapshotClient {
	/**
	 * Streams a snapshot. Read it to the end or call `cancel()`. With `stale`, any server can create it.
	 *
	 * The format `consul` produces a snapshot that Consul can restore; the `X-Disco-Left-Out` header then lists what was
	 * omitted because Consul does not support it. Use the format `consul-before-join` if the snapshot is restored before
	 * the other agents have joined the Consul servers. It also omits the health of those agents, because Consul would
	 * otherwise remove their nodes.
	 */
	save(
		options?: CallOptions & { readonly stale?: boolean; readonly format?: SnapshotFormat | undefined },
	): Promise<StreamedAnswer>;
	/** Replaces the whole state with a snapshot. */
	restore(snapshot: Uint8Array, options?: CallOptions): Promise<void>;
}

export function createSnapshotClient(requester: Requester): SnapshotClient {
	const path = v1("snapshot");
	return {
		save: (options) => openStream(requester, path, options, { stale: options?.stale, format: options?.format }),
		restore: (snapshot, options) => write(requester, path, options, { body: snapshot }),
	};
}
