import type { MaybePromise } from "../../lib/async/in-slices.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { Command, CommandResult } from "../fsm/index.ts";
import type { QueryResult, StateStore, WatchSet } from "../state/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./endpoints.ts";
import type { Protection } from "./protection.ts";
import type { Selections } from "./selections.ts";

/**
 * Access to this server's state, shared by the implementations of all endpoint families (catalog, KV and so on). Its
 * read and write methods perform the checks that all families need.
 */
export interface Server {
	readonly store: StateStore;
	readonly clock: Clock;
	readonly selections: Selections;
	readonly protection: Protection;
	/** The size of the largest command that the log accepts. */
	readonly entryBytesMax: number;
	/**
	 * Checks the datacenter, the leader and the consistency mode, then runs the query. With `options.minIndex`, blocks
	 * until the result changes.
	 */
	read<Value>(
		options: ReadOptions,
		query: (watchSet: WatchSet | undefined) => MaybePromise<QueryResult<Value>>,
	): Promise<Result<Value>>;
	/**
	 * Resolves when the command is durable and applied. If the state machine rejects the command, fails with its error.
	 */
	write(options: WriteOptions, command: Command): Promise<boolean>;
	/** Like `write`, but returns the command's full result and its log index. */
	apply(options: WriteOptions, command: Command): Promise<Applied>;
	/**
	 * Runs `action` while no other write is under way, so that the state that it reads is the state that its command
	 * changes. All other writes wait meanwhile, so it must write only through its argument.
	 */
	alone<Value>(action: (server: SoleWriter) => Promise<Value>): Promise<Value>;
	/**
	 * Performs only the checks that precede a read (with `consistency`) or a write (without it): fails if the datacenter
	 * is wrong, or if a leader is required and there is none.
	 */
	admit(options: WriteOptions & Partial<Pick<ReadOptions, "consistency">>): Promise<void>;
}

export type SoleWriter = Pick<Server, "store" | "entryBytesMax" | "admit" | "apply">;

export interface Applied {
	readonly index: number;
	readonly result: CommandResult & { readonly ok: true };
}
