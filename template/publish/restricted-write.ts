import {
	closeSync,
	constants,
	fchmodSync,
	fchownSync,
	fstatSync,
	ftruncateSync,
	openSync,
	readFileSync,
	renameSync,
	rmSync,
	type Stats,
	statSync,
	writeFileSync,
} from "node:fs";
import { errorCode } from "../../lib/errors.ts";
import { temporaryPath } from "../../lib/node/atomic-file.ts";

interface Write {
	readonly content: Uint8Array;
	readonly append: boolean;
	readonly mode: number;
	/** An existing file keeps its user or group if this is undefined. */
	readonly uid: number | undefined;
	readonly gid: number | undefined;
}

/** These codes mean that a file is a mount point, that its directory is read-only, or that its owner cannot be kept. */
const irreplaceableCodes: readonly unknown[] = ["EBUSY", "EACCES", "EROFS", "EPERM"];

/**
 * Writes a file so that the content is never in a file with a wider mode or another owner. A file that loses readers is
 * replaced, because they may have it open. Any other file is written in place, so that a container that has mounted it
 * sees the change.
 */
export function writeAfterRestricting(path: string, write: Write): void {
	const old = statSync(path, { throwIfNoEntry: false });
	if (old?.isFile() && losesReaders(old, write)) {
		try {
			replace(path, old, write);
			return;
		} catch (error) {
			if (!irreplaceableCodes.includes(errorCode(error))) throw error;
		}
	}

	restrictAndWrite(path, write.append ? constants.O_APPEND : 0, write);
}

function losesReaders(old: Stats, { mode, uid = old.uid, gid = old.gid }: Write): boolean {
	return (old.mode & ~mode & 0o044) !== 0 || uid !== old.uid || gid !== old.gid;
}

function replace(path: string, old: Stats, { content, append, mode, uid = old.uid, gid = old.gid }: Write): void {
	const whole = append ? Buffer.concat([readFileSync(path), content]) : content;
	const temporary = temporaryPath(path);
	try {
		restrictAndWrite(temporary, constants.O_EXCL, { content: whole, append: false, mode, uid, gid });
		renameSync(temporary, path);
	} finally {
		rmSync(temporary, { force: true });
	}
}

function restrictAndWrite(path: string, flags: number, { content, append, mode, uid, gid }: Write): void {
	const file = openSync(path, constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW | flags, 0o600);
	try {
		// The user comes last, because a process with only CAP_CHOWN cannot change the mode of another user's file.
		if (gid !== undefined) fchownSync(file, -1, gid);
		fchmodSync(file, mode);
		if (uid !== undefined) fchownSync(file, uid, -1);

		if (!append && fstatSync(file).isFile()) ftruncateSync(file);
		writeFileSync(file, content);
		// A write or a new owner clears the setuid and setgid bits.
		if ((mode & 0o6000) !== 0) fchmodSync(file, mode);
	} finally {
		closeSync(file);
	}
}
