import { DiscoError } from "../../lib/errors.ts";
import type { KeptEnrollment, StateStore, TxnOutcome } from "../state/index.ts";
import { type Command, decodeCommand } from "./command.ts";
import { removeLostServers } from "./lost-servers.ts";
import { decodeSnapshot, encodeSnapshot } from "./snapshot-encoding.ts";

/**
 * The result of a command. If `ok` is false, the command changed nothing, and every server gets the same `error`.
 * Otherwise, `value` is false if a condition was not met (cas, lock, or a transaction with errors), and true if it was.
 * Only transactions have `txn`, which holds their results.
 */
export type CommandResult =
	| { readonly ok: true; readonly value: boolean; readonly txn?: TxnOutcome }
	| { readonly ok: false; readonly error: DiscoError };

/** Applies committed commands to the state store. Implements the `StateMachine` of `agent/raft`. */
export interface StateStoreMachine {
	/** Applies a command. Throws `DATA_NEWER` if a newer version wrote it, which stops the log. */
	apply(index: number, command: Uint8Array): CommandResult;
	/** Returns a promise if the last command left work to finish in the background (see `StateStore.completeWrite`). */
	complete(): Promise<void> | undefined;
	/** Returns a promise while there is deferred work that `snapshot` would have to finish (see `StateStore.settled`). */
	settled(): Promise<void> | undefined;
	/**
	 * Captures the current state and returns it as pieces of about 64 KiB. The pieces are encoded lazily, as the caller
	 * iterates.
	 */
	snapshot(): Iterable<Uint8Array>;
	/**
	 * Replaces the store's contents and wakes all blocking queries. The pieces may be split anywhere. `options` come from
	 * `encodeRestoreOptions`. Fails with `SNAPSHOT_INVALID` or `DATA_NEWER`, in which case nothing changes.
	 */
	restore(pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>, options?: Uint8Array): Promise<void>;
	/**
	 * Called after an operator has replaced the cluster's servers with those in `serverIds`. Removes all other servers
	 * from the cluster (see `removeLostServers`).
	 */
	serversReplaced(index: number, serverIds: readonly string[]): void;
}

/** Encodes restore options that preserve the cluster's current membership instead of taking it from the snapshot. */
export function encodeRestoreOptions(enrollment: KeptEnrollment): Uint8Array {
	return new TextEncoder().encode(JSON.stringify(enrollment));
}

export function createStateMachine(store: StateStore): StateStoreMachine {
	return {
		apply: (index, command) => {
			const result = applyCommand(store, index, decodeCommand(command));
			store.reportGrowth();
			return result;
		},
		complete: () => store.completeWrite(),
		settled: () => store.settled(),
		snapshot: () => encodeSnapshot(store.snapshot()),
		restore: async (pieces, options) => {
			const restore = store.restore(options === undefined ? undefined : JSON.parse(new TextDecoder().decode(options)));
			await decodeSnapshot(pieces, restore);
			restore.finish();
		},
		serversReplaced: (index, serverIds) => removeLostServers(store, index, serverIds),
	};
}

/** Applies a command to the store and turns the store's errors into results. */
function applyCommand(store: StateStore, index: number, command: Command): CommandResult {
	try {
		if (command.kind === "txn") {
			const txn = store.txn(index, command.operations, command.origin);
			return { ok: true, value: txn.errors.length === 0, txn };
		}
		return { ok: true, value: applyChange(store, index, command) };
	} catch (error) {
		// A `DiscoError` rejects only this command. Any other error means that an invariant is broken, so it must stop the
		// log.
		if (error instanceof DiscoError) return { ok: false, error };
		throw error;
	}
}

/** Applies any command other than a transaction. Returns false if the command's condition was not met. */
function applyChange(store: StateStore, index: number, command: Exclude<Command, { kind: "txn" }>): boolean {
	switch (command.kind) {
		case "register":
			store.register(index, command.registration, command.origin);
			return true;
		case "deregister":
			store.deregister(index, command.deregistration, command.origin);
			return true;
		case "kv":
			return store.kvWrite(index, command.write, command.origin);
		case "session-create":
			store.sessionCreate(index, command.session, command.origin);
			return true;
		case "session-destroy":
			store.sessionDestroy(index, command.id, command.origin);
			return true;
		case "query-set":
			store.querySet(index, command.query, command.existing);
			return true;
		case "query-delete":
			store.queryDelete(index, command.id);
			return true;
		case "coordinates":
			store.coordinatesUpdate(index, command.updates);
			return true;
		case "leader":
			store.leaderChanged(index, command.node, command.origin);
			return true;
		case "autopilot":
			return store.autopilotSet(index, command.content, command.index);
		case "kv-history-rules":
			if (command.kept === undefined) store.setKvHistoryRules(command.rules);
			else store.trimToNewest(command.kept);
			return true;
		case "authority":
			return store.authorityCreate(index, command.content);
		case "acl":
			return store.aclChange(index, command.changes);
		case "enrollment":
			return store.enrollmentChange(index, command.change);
	}
}
