import type { MaybeLater } from "../../lib/async/in-slices.ts";
import type { KvRecord } from "../state/index.ts";
import type { ReadOptions, WriteOptions } from "./options.ts";

/** A question for one page of names. */
export interface KvPageQuestion {
	readonly prefix: string;
	/** Find keys at any depth that contain all words of this text. Empty: list the keys and folders directly below the prefix. */
	readonly search: string;
	/** Search the values, too. */
	readonly inValues: boolean;
	/** Continue after this name. */
	readonly after: string;
	readonly limit: number;
}

export interface KvPage {
	readonly entries: readonly KvPageEntry[];
	/** The name to continue after. Undefined on the last page. */
	readonly next?: string;
	/** Number of keys below the prefix, without its folder mark. */
	readonly total: number;
}

/** A folder has only `name` and `count`, the number of keys below it without its mark. */
export type KvPageEntry =
	| { readonly name: string; readonly count: number }
	| {
			readonly name: string;
			readonly sizeBytes: number;
			readonly flags: bigint;
			readonly session?: string;
			readonly modifyIndex: number;
			/** The line of the value that was found. */
			readonly line?: string;
	  };

export interface KvPageOptions extends ReadOptions {
	/** Returns the records that the caller's token may read. Set by the guard. */
	readonly readable?: (records: readonly KvRecord[]) => MaybeLater<readonly KvRecord[]>;
}

export interface KvImported {
	readonly key: string;
	readonly value: Uint8Array;
	readonly flags: bigint;
}

/** A change of several keys, which happens completely or not at all. */
export type KvChange =
	| {
			readonly kind: "copy";
			/** A key, or with `isPrefix` the beginning of the keys to copy. */
			readonly from: string;
			readonly isPrefix: boolean;
			/** Replaces `from` in the names. */
			readonly to: string;
			/** Delete the keys that were copied. */
			readonly isMove: boolean;
			readonly overwrites: boolean;
	  }
	| { readonly kind: "import"; readonly entries: readonly KvImported[]; readonly overwrites: boolean }
	/** A name that ends in `/` includes everything below it. */
	| { readonly kind: "delete"; readonly names: readonly string[] }
	/** Restores the keys that were written at this index to their state before. */
	| { readonly kind: "undo"; readonly index: number };

/** The names of the keys that a change concerns, in byte order. */
export interface KvChanged {
	/** The log index. 0 if nothing was written. */
	readonly index: number;
	readonly created: readonly string[];
	readonly changed: readonly string[];
	readonly equal: readonly string[];
	readonly deleted: readonly string[];
	/** Set if the caller's token may not read some of the keys to copy, which were left out. */
	readonly filteredByAcls?: true;
}

export interface KvChangeOptions extends WriteOptions {
	/** Only return what the change would do. */
	readonly isDry: boolean;
	/** Checks what the caller's token allows. Set by the guard. */
	readonly permissions?: KvChangePermissions;
}

export interface KvChangePermissions {
	readonly mayRead: (key: string) => boolean;
	/** These fail with `PERMISSION_DENIED`. */
	readonly requireWrite: (key: string) => void;
	readonly requireTree: (prefix: string) => void;
}
