/**
 * An entry of `GET /v1/kv/KEY`. `Value` is base64, or null if it is empty; `Session` is absent if the key is not
 * locked.
 */
export interface KvPair {
	readonly LockIndex: number;
	readonly Key: string;
	/**
	 * An unsigned 64-bit number. Above 2^53, where a JavaScript number would lose precision, the client returns a bigint.
	 */
	readonly Flags: number | bigint;
	readonly Value: string | null;
	readonly Session?: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	/** disco only: marks a secret. With `?mask`, its `Value` is null. */
	readonly Secret?: true;
}

/** An element of `GET /v1/kv-history/KEY` (disco only): a previous or the current state of a key. */
export interface KvRevision {
	readonly Key: string;
	/** The index of this change. */
	readonly Index: number;
	readonly Deleted: boolean;
	readonly Flags: number | bigint;
	/** Base64, null when empty or deleted. */
	readonly Value: string | null;
	/** RFC 3339. The year is 1970 if the time is unknown. */
	readonly Time: string;
	/**
	 * The description of the token that made the change; empty if unknown. Without ACLs, it is the name that the user
	 * entered, followed by ` (unverified)`.
	 */
	readonly Author: string;
	/** The reason that the author gave (`?note=`), or empty. Older servers omit the field. */
	readonly Note?: string;
	/** Marks a secret, whose `Value` is always null here. */
	readonly Secret?: true;
}

/** The response of `GET /v1/disco/keys/PREFIX`. */
export interface KvPage {
	/**
	 * The keys and directories directly below the prefix, in byte order. With `?search=`, the matching keys at any depth.
	 */
	readonly Entries: readonly KvPageEntry[];
	/**
	 * The value of `?after=` for the next page, or null on the last page. In a search, even a short or empty page may
	 * have a next page.
	 */
	readonly Next: string | null;
	/**
	 * Number of keys below the prefix at any depth. A key that equals the prefix itself (a directory marker) is not
	 * counted.
	 */
	readonly Total: number;
}

/** A key or a directory. A directory has only `Name` and `Count`. */
export interface KvPageEntry {
	/** The full key. A directory's name ends in `/`. */
	readonly Name: string;
	/**
	 * Number of keys below a directory, excluding its marker (a key that equals the directory's name). Absent for keys.
	 */
	readonly Count?: number;
	/** Size of the value in bytes. Absent for a secret. */
	readonly Size?: number;
	readonly Secret?: true;
	readonly Flags?: number | bigint;
	/** The session that locks the key. */
	readonly Session?: string;
	readonly ModifyIndex?: number;
	/**
	 * The first line of the value that contains a search word, truncated to 200 characters. Present only with
	 * `?search=&values`.
	 */
	readonly Line?: string;
}

/**
 * The response of `PUT /v1/disco/kv-copy`, `kv-import`, `kv-delete` and `kv-undo`, which are atomic. With `?dry`, it
 * describes what the request would change.
 */
export interface KvChanges {
	/** The index of the change, for `kv-undo`. It is 0 with `?dry`, or if nothing needed to change. */
	readonly Index: number;
	/** Names of keys that did not exist. */
	readonly New: readonly string[];
	/** Names of keys that had a different value or different flags. */
	readonly Changed: readonly string[];
	/** Names of keys that were already identical. */
	readonly Equal: readonly string[];
	readonly Deleted: readonly string[];
	/** Present only with `?dry`. Older servers never send it. */
	readonly Preview?: {
		/** With `?preview=ID`, the request fails with status 412 if one of its keys has changed since the dry run. */
		readonly ID: string;
		/** Names of deleted keys that are locked. */
		readonly Locked: readonly string[];
		/** Set if `kv-undo` would fail: the old keys exceed the limits of one change, or the history does not keep them. */
		readonly UndoObstacle?: "size" | "history";
	};
}

/** The response of `PUT /v1/disco/kv-check`. */
export interface KvCheck {
	/** Empty if the text is valid. */
	readonly Errors: readonly KvSyntaxError[];
}

export interface KvSyntaxError {
	/** `Line` and `Column` start at 1. */
	readonly Line: number;
	readonly Column: number;
	readonly Message: string;
}
