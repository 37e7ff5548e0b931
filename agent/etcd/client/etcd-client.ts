/**
 * The part of etcd's API that disco's etcd storage engine uses. `openEtcdClient` implements it with gRPC, and
 * `testing/memory-etcd.ts` implements it in memory for simulations.
 *
 * Each call makes one attempt, with a deadline. If a member of the etcd cluster fails, the next call goes to another
 * one. `errors.ts` lists the errors.
 */
export interface EtcdClient {
	/** Executes a transaction: `success` if all comparisons are true, otherwise `failure`. Reads are linearizable. */
	transact(transaction: Transaction, options?: CallOptions): Promise<TransactionResult>;
	/**
	 * Creates a lease with an ID chosen by the caller. Resolves with the seconds that etcd granted, which may be more
	 * than requested.
	 */
	grantLease(id: number, seconds: number, options?: CallOptions): Promise<number>;
	/** Resolves with the seconds for which the lease was renewed, or 0 if it no longer exists. */
	renewLease(id: number, options?: CallOptions): Promise<number>;
	/** Revokes a lease and deletes the keys attached to it. Succeeds if the lease does not exist. */
	revokeLease(id: number, options?: CallOptions): Promise<void>;
	/** Reports all later changes to a range of keys. Returns a function that cancels the watch. */
	watch(request: WatchRequest, observer: WatchObserver): () => void;
	status(options?: CallOptions): Promise<EtcdStatus>;
	/** `host:port` of the member in use, or an empty string. */
	readonly endpoint: string;
	close(): void;
}

export interface CallOptions {
	readonly timeoutMs?: number;
}

export interface Transaction {
	readonly compare?: readonly Comparison[];
	readonly success: readonly Operation[];
	readonly failure?: readonly Operation[];
}

/** A condition that a key must meet. A key that does not exist has the creation revision 0. */
export type Comparison =
	| { readonly key: string; readonly createRevision: number }
	| { readonly key: string; readonly value: Uint8Array };

/** `rangeEnd` is the first key after the range. Without it, the operation applies to a single key. */
export type Operation =
	| {
			readonly type: "get";
			readonly key: string;
			readonly rangeEnd?: string;
			readonly limit?: number;
			/**
			 * Reads the keys as they were at this revision. Fails with `ETCD_COMPACTED` if etcd no longer stores that
			 * revision.
			 */
			readonly revision?: number;
			readonly keysOnly?: boolean;
	  }
	| { readonly type: "put"; readonly key: string; readonly value: Uint8Array; readonly lease?: number }
	| { readonly type: "delete"; readonly key: string; readonly rangeEnd?: string };

export interface TransactionResult {
	readonly succeeded: boolean;
	/** The cluster's revision after the transaction. */
	readonly revision: number;
	/**
	 * One list for each operation that was executed: the keys that it read, in ascending order. The list is empty for
	 * operations that write.
	 */
	readonly read: readonly (readonly KeyValue[])[];
}

export interface KeyValue {
	readonly key: string;
	readonly value: Uint8Array;
	readonly createRevision: number;
	readonly modRevision: number;
	/** 0 without a lease. */
	readonly lease: number;
}

export interface WatchRequest {
	readonly key: string;
	readonly rangeEnd: string;
	/** The first revision whose changes are reported. */
	readonly fromRevision: number;
}

export interface WatchObserver {
	/** Called with the changes in order. `value` is undefined for a key that was deleted. */
	changed(changes: readonly KeyChange[]): void;
	/** Called once if the watch ends for any reason other than being cancelled. */
	ended(error: Error): void;
}

export interface KeyChange {
	readonly key: string;
	readonly value: Uint8Array | undefined;
	readonly createRevision: number;
	readonly modRevision: number;
}

export interface EtcdStatus {
	readonly version: string;
	readonly databaseBytes: number;
	/** Whether the NOSPACE alarm is active, in which case etcd rejects all writes except deletions. */
	readonly hasNoSpace: boolean;
}
