import type { MaybePromise } from "../../lib/async/in-slices.ts";
import type { KvRecord } from "../state/index.ts";
import type { ReadOptions, WriteOptions } from "./options.ts";

/**
 * A request for one page of key names. A folder is a prefix that ends in `/`; a key with exactly that name may exist to
 * mark the folder.
 */
export interface KvPageQuestion {
	readonly prefix: string;
	/**
	 * If set, lists the keys at any depth that contain every word of this text. If empty, lists the keys and folders
	 * directly below the prefix.
	 */
	readonly search: string;
	/** Whether to search the values too. */
	readonly inValues: boolean;
	/** The page starts after this name. */
	readonly after: string;
	readonly limit: number;
}

export interface KvPage {
	readonly entries: readonly KvPageEntry[];
	/** The value of `after` for the next page. Undefined on the last page. */
	readonly next?: string;
	/** Number of keys below the prefix, not counting the key that marks the folder itself. */
	readonly total: number;
}

/**
 * A key or a folder. A folder has only `name` and `count`: the number of keys below it, not counting its marker key.
 */
export type KvPageEntry =
	| { readonly name: string; readonly count: number }
	| {
			readonly name: string;
			readonly sizeBytes: number;
			readonly flags: bigint;
			readonly session?: string;
			readonly modifyIndex: number;
			/** The line of the value that matched the search. */
			readonly line?: string;
			/** Marks a secret, whose size is given as 0. */
			readonly secret?: true;
	  };

export interface KvReadOptions extends ReadOptions {
	/** Whether secrets come with an empty value. Such a read also succeeds if they cannot be decrypted. */
	readonly masksSecrets?: boolean;
	/** Returns whether the caller's token may read a key. Set by the guard, which removes the other keys. */
	readonly mayRead?: (key: string) => boolean;
}

/** The keys that encrypt secret values. */
export interface ValueKeys {
	/** Returns the key for new values. Fails with `KV_SECRET_REFUSED` unless the cluster is secure. */
	forSealing(): Uint8Array;
	/** Returns all keys that this server has, newest first. */
	forOpening(): readonly Uint8Array[];
}

export interface KvPageOptions extends ReadOptions {
	/** Returns the records that the caller's token may read. Set by the guard. */
	readonly readable?: (records: readonly KvRecord[]) => MaybePromise<readonly KvRecord[]>;
}

export interface KvImportEntry {
	readonly key: string;
	readonly value: Uint8Array;
	readonly flags: bigint;
	/** Marks the key as a secret. */
	readonly secret?: true;
}

/** An atomic change to several keys. With `overwrites`, a copy or an import may replace existing keys. */
export type KvChange =
	| {
			readonly kind: "copy";
			/** The key to copy or, with `isPrefix`, the prefix of the keys to copy. */
			readonly from: string;
			readonly isPrefix: boolean;
			/** The key or prefix that replaces `from` in the names of the copies. */
			readonly to: string;
			/** Whether to delete the source keys after copying them. */
			readonly isMove: boolean;
			readonly overwrites: boolean;
	  }
	| { readonly kind: "import"; readonly entries: readonly KvImportEntry[]; readonly overwrites: boolean }
	/** Deletes these keys. A name that ends in `/` includes everything below it. */
	| { readonly kind: "delete"; readonly names: readonly string[] }
	/** Restores the keys that were written at this index to their previous state. */
	| { readonly kind: "undo"; readonly index: number }
	/** Restores the value that a key got at `index`, if its `modifyIndex` is `expectedIndex` (0: it does not exist). */
	| { readonly kind: "rollback"; readonly key: string; readonly index: number; readonly expectedIndex: number };

/** The keys that a change affects. Each list is in byte order. */
export interface KvChanged {
	/** The log index. 0 if nothing was written. */
	readonly index: number;
	readonly created: readonly string[];
	readonly changed: readonly string[];
	/** The keys that already had the new content. */
	readonly equal: readonly string[];
	readonly deleted: readonly string[];
	/** Set if some of the keys to copy were left out because the caller's token may not read them. */
	readonly filteredByAcls?: true;
	/** Set only by a dry run. */
	readonly preview?: KvPreview;
}

/** The facts that a user needs to confirm a change. */
export interface KvPreview {
	/** Changes whenever one of the keys that the change reads or writes is created, written or deleted. */
	readonly id: string;
	/** The keys to delete that are locked. */
	readonly locked: readonly string[];
	/**
	 * The reason why the change could not be undone: the old keys exceed one change, or the history does not keep them.
	 */
	readonly undoObstacle?: "size" | "history";
}

export interface KvChangeOptions extends WriteOptions {
	/** Whether this is a dry run, which only reports what the change would do. */
	readonly isDryRun: boolean;
	/** The ID of a dry run's preview. If its keys have changed since, the change fails with `KV_PREVIEW_OUTDATED`. */
	readonly previewId?: string;
	/** Checks what the caller's token allows. Set by the guard. */
	readonly permissions?: KvChangePermissions;
}

export interface KvChangePermissions {
	readonly mayRead: (key: string) => boolean;
	/** Fails with `PERMISSION_DENIED` unless the token may write the key. */
	readonly requireWrite: (key: string) => void;
	/** Fails with `PERMISSION_DENIED` unless the token may write every key below the prefix. */
	readonly requireTree: (prefix: string) => void;
}
