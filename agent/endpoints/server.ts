import type { MaybePromise } from "../../lib/async/in-slices.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { Command, CommandResult } from "../fsm/index.ts";
import type { QueryResult, StateStore, WatchSet } from "../state/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./endpoints.ts";
import type { Protection } from "./protection.ts";
import type { Selections } from "./selections.ts";

/** The base that all endpoint families build on. Its reads and writes apply the rules that the families share. */
export interface Server {
	readonly store: StateStore;
	readonly clock: Clock;
	readonly selections: Selections;
	readonly protection: Protection;
	/** Checks the datacenter, the leader and the consistency mode, then reads, blocking if `options` ask for it. */
	read<Value>(
		options: ReadOptions,
		query: (watchSet: WatchSet | undefined) => MaybePromise<QueryResult<Value>>,
	): Promise<Result<Value>>;
	/** Reads once from this server's state. Returns undefined if `read` would have to wait or might fail. */
	readNow<Value>(
		options: ReadOptions,
		query: (watchSet: undefined) => MaybePromise<QueryResult<Value>>,
	): Result<Value> | undefined;
	/**
	 * Resolves when the command is durable and applied. If the state machine rejects the command, fails with its error.
	 */
	write(options: WriteOptions, command: Command): Promise<boolean>;
	/** Like `write`, but returns the command's full result and its log index. */
	apply(options: WriteOptions, command: Command): Promise<Applied>;
	/** Fails if a read or (without `consistency`) a write would fail because of its datacenter or a missing leader. */
	admit(options: WriteOptions & Partial<Pick<ReadOptions, "consistency">>): Promise<void>;
}

export interface Applied {
	readonly index: number;
	readonly result: CommandResult & { readonly ok: true };
}
