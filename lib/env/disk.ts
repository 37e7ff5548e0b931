/** An append-only file, such as a log segment. */
export interface AppendFile {
	/** The number of bytes written so far, including those that are not synced yet. */
	readonly sizeBytes: number;
	/** Writes the pieces in order at the end of the file. They survive a crash only after `sync`. */
	append(pieces: readonly Uint8Array[]): Promise<void>;
	/** Resolves when everything appended so far survives a crash. */
	sync(): Promise<void>;
	/**
	 * Works like `append` followed by `sync`, but with as few system calls as possible. Use it for writes that a caller
	 * is waiting for. It may preallocate space: until `close`, the file on disk can be longer than `sizeBytes` and padded
	 * with zeros, and after a crash those zeros remain.
	 */
	appendSynced(pieces: readonly Uint8Array[]): Promise<void>;
	/**
	 * Truncates the file to `sizeBytes`, to remove an incomplete tail. The change is synced before the promise resolves.
	 */
	truncate(sizeBytes: number): Promise<void>;
	/** Closes the file without syncing what was appended with `append`. Can be called several times. */
	close(): Promise<void>;
}

/**
 * The file system. Operations fail with the system's error, whose `code` is `ENOSPC` or `EACCES`, for example. After a
 * failed `append` or `sync`, the file's tail is in an unknown state, so nothing may be appended until `truncate` has
 * removed it.
 *
 * Paths are absolute, or relative to a directory that the implementation was created with. The separator is `/`.
 */
export interface Disk {
	/** Returns the whole file; undefined if it does not exist. */
	read(path: string): Promise<Uint8Array | undefined>;
	/**
	 * Replaces the file atomically: writes a temporary file in the same directory, syncs it, renames it, and syncs the
	 * directory. After a crash, the file has either the complete old or the complete new content. `mode` sets the file's
	 * permissions (default: 0o600).
	 */
	writeAtomic(path: string, content: Uint8Array, mode?: number): Promise<void>;
	/**
	 * Atomically renames a synced file over another file in the same directory. Once the promise has resolved, the change
	 * survives a crash.
	 */
	rename(from: string, to: string): Promise<void>;
	/**
	 * Opens a file for appending. If it does not exist, creates an empty one (mode 0600) and syncs the directory, so that
	 * the file still exists after a crash.
	 */
	openAppend(path: string): Promise<AppendFile>;
	/** Returns the sorted names in a directory; empty if the directory does not exist. */
	list(dir: string): Promise<string[]>;
	/** Creates the directory and its missing parents with mode 0700. */
	makeDir(dir: string): Promise<void>;
	/** Removes a file; does nothing if it does not exist. The change survives a crash when the promise has resolved. */
	remove(path: string): Promise<void>;
}
