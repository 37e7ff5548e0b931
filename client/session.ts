import type { SessionLocks } from "../protocol/api/index.ts";
import { isHttpStatus } from "./errors.ts";
import { type ReadOptions, type ReadResult, read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { write, writeJson } from "./http/write.ts";

/** A session, which can hold locks. `LockDelay` is in nanoseconds. */
export interface Session {
	readonly ID: string;
	readonly Name: string;
	readonly Node: string;
	readonly LockDelay: number;
	/** Whether the keys that the session has locked are released or deleted when it ends. */
	readonly Behavior: "release" | "delete";
	/** A Go duration string, or empty if the session has no TTL. */
	readonly TTL: string;
	readonly NodeChecks: readonly string[] | null;
	readonly ServiceChecks: readonly { readonly ID: string; readonly Namespace?: string }[] | null;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
}

/** The body of `PUT /v1/session/create`. Durations are Go duration strings. */
export interface SessionRequest {
	readonly Name?: string;
	readonly Node?: string;
	readonly LockDelay?: string;
	readonly Behavior?: "release" | "delete";
	readonly TTL?: string;
	readonly NodeChecks?: readonly string[];
	readonly Checks?: readonly string[];
}

/** `/v1/session`: sessions, which hold locks on keys until they expire or their health checks fail. */
export interface SessionClient {
	/** Creates a session and returns its ID. */
	create(request?: SessionRequest, options?: CallOptions): Promise<string>;
	destroy(id: string, options?: CallOptions): Promise<void>;
	/** Resets the TTL of a session. Returns undefined if the session no longer exists. */
	renew(id: string, options?: CallOptions): Promise<Session | undefined>;
	/** Returns undefined if the session does not exist. */
	info(id: string, options?: ReadOptions): Promise<ReadResult<Session | undefined>>;
	node(name: string, options?: ReadOptions): Promise<ReadResult<readonly Session[]>>;
	list(options?: ReadOptions): Promise<ReadResult<readonly Session[]>>;
	/**
	 * Lists sessions with the keys that they have locked. This endpoint is specific to disco and does not support
	 * blocking queries.
	 */
	locks(options?: ReadOptions): Promise<ReadResult<readonly SessionLocks[]>>;
}

export function createSessionClient(requester: Requester): SessionClient {
	return {
		create: async (request = {}, options = {}) =>
			(await writeJson<{ readonly ID: string }>(requester, v1("session", "create"), options, { json: request })).ID,
		destroy: (id, options) => write(requester, v1("session", "destroy", id), options),
		async renew(id, options = {}) {
			try {
				return (await writeJson<readonly Session[]>(requester, v1("session", "renew", id), options))[0];
			} catch (error) {
				if (isHttpStatus(error, 404)) return undefined;
				throw error;
			}
		},
		async info(id, options) {
			const response = await read<readonly Session[]>(requester, v1("session", "info", id), options);
			return { ...response, value: response.value[0] };
		},
		node: (name, options) => read(requester, v1("session", "node", name), options),
		list: (options) => read(requester, v1("session", "list"), options),
		locks: (options) => read(requester, v1("disco", "locks"), options),
	};
}
