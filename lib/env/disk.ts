/** A file that is only written at its end (a log segment). */
export interface AppendFile {
	/** Number of bytes written so far, including those that are not synced. */
	readonly sizeBytes: number;
	/** Writes the pieces in order at the end of the file. They survive a crash only after `sync`. */
	append(pieces: readonly Uint8Array[]): Promise<void>;
	/** Resolves when everything appended so far survives a crash. */
	sync(): Promise<void>;
	/**
	 * Does the same as `append` and then `sync`, but in as few steps as the system allows. For writes that a caller waits for. Until `close`, the file
	 * may be longer than `sizeBytes`, with zeros at its end. They are still there after a crash.
	 */
	appendSynced(pieces: readonly Uint8Array[]): Promise<void>;
	/** Cuts the file to `sizeBytes`, to remove an incomplete end. The change is synced before the promise resolves. */
	truncate(sizeBytes: number): Promise<void>;
	/** Closes the file without syncing what was appended with `append`. Can be called several times. */
	close(): Promise<void>;
}

/**
 * The file system. Operations fail with the system's error (`code` such as `ENOSPC` or `EACCES`). After a failed `append` or
 * `sync` the end of the file is unknown, so nothing may be appended to it before `truncate` has removed that end.
 *
 * Paths are absolute, or relative to a folder that the implementation was created with; separators are `/`.
 */
export interface Disk {
	/** Returns the whole file; undefined if it does not exist. */
	read(path: string): Promise<Uint8Array | undefined>;
	/**
	 * Replaces the file in one step: writes a temporary file in the same folder, syncs it, renames it, and syncs the folder.
	 * After a crash the file has either the complete old or the complete new content. `mode` is the file's permission (default:
	 * 0o600).
	 */
	writeAtomic(path: string, content: Uint8Array, mode?: number): Promise<void>;
	/**
	 * Renames a synced file over another one in the same folder, in one step. The change survives a crash when the promise has
	 * resolved.
	 */
	rename(from: string, to: string): Promise<void>;
	/** Opens a file for appending. If it does not exist, creates an empty one (mode 0600) whose name survives a crash. */
	openAppend(path: string): Promise<AppendFile>;
	/** Returns the names in a folder, sorted; empty if the folder does not exist. */
	list(dir: string): Promise<string[]>;
	/** Creates the folder and its missing parents with mode 0700. */
	makeDir(dir: string): Promise<void>;
	/** Removes a file; does nothing if it does not exist. The change survives a crash when the promise has resolved. */
	remove(path: string): Promise<void>;
}
