import { link, readFile, stat, unlink } from "node:fs/promises";
import { dirname } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { type Destination, resolveDestination, stageContent, writeContent } from "../../lib/node/destination.ts";
import { makeDirs, writeFileAtomic } from "../../lib/node/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { groupId, userId } from "./owner.ts";

/** The settings of a template that say where and how its text is written. */
export type WriteSettings = Pick<
	TemplateConfig,
	"destination" | "mode" | "user" | "group" | "backup" | "createDirs" | "compat"
>;

/** Default mode of a new file. */
const newFileMode = 0o644;

/** An existing destination. */
export interface Existing {
	/** Returns its bytes. */
	readonly content: () => Uint8Array;
	/** Permission bits. */
	readonly mode: number;
	readonly uid: number;
	readonly gid: number;
}

/** A new file that was written next to its destination, which it replaces in `swap`. */
export interface PreparedFile {
	readonly destination: string;
	/** Whether the destination is a device or a pipe. */
	readonly isStream: boolean;
	/** Path of the new content until `swap`. */
	readonly temporary: string;
	/** The previous content of the destination; undefined if the file did not exist. */
	readonly previous: Uint8Array | undefined;
	/** Whether users other than the owner and the group can read it. */
	readonly worldReadable: boolean;
	/** Replaces the destination in one step: `backUp`, `place`, `settle`. Error: `DESTINATION_UNWRITABLE`. */
	swap(): Promise<void>;
	/** The three steps of `swap`, so that several files can be replaced almost simultaneously. */
	backUp(): Promise<void>;
	place(): Promise<void>;
	settle(): Promise<void>;
	/** Removes the new file; the destination stays unchanged. */
	discard(): Promise<void>;
	/** After `swap`: restores the previous file in one step, or removes the new one if there was none. */
	restore(): Promise<void>;
}

/**
 * Replaces the destination in one step, unless it already has the same content and the wanted owner (RUNNER.md "Writing"). With
 * `dry` nothing is changed. Errors: those of `prepareFile`.
 */
export async function writeRendered(
	settings: WriteSettings,
	content: Uint8Array,
	options: { readonly dry?: boolean } = {},
): Promise<{ readonly changed: boolean }> {
	if (options.dry === true) return { changed: await differs(settings, content) };
	const prepared = await prepareFile(settings, content);
	try {
		await prepared?.swap();
	} catch (error) {
		await prepared?.discard();
		throw error;
	}
	return { changed: prepared !== undefined };
}

/** Returns whether the destination would be replaced. Errors: see `prepareFile`. */
export async function differs(settings: WriteSettings, content: Uint8Array): Promise<boolean> {
	return !(await compared(settings, targetOf(settings), content)).same;
}

/**
 * Writes the new file next to its destination; returns undefined if the destination already has the wanted content and owner.
 *
 * `known` is the existing destination, if the caller knows without reading it that its content differs. An existing file keeps
 * its mode and owner unless the template sets them. Errors, which name the destination
 * and leave the old file unchanged: `DESTINATION_MISSING`, `DESTINATION_UNWRITABLE`, `USER_UNKNOWN`, `GROUP_UNKNOWN`.
 */
export async function prepareFile(
	settings: WriteSettings,
	content: Uint8Array,
	known?: Existing,
): Promise<PreparedFile | undefined> {
	const { destination } = settings;
	const target = targetOf(settings);
	const { existing, owner, same } =
		known === undefined || target.isStream
			? await compared(settings, target, content)
			: { existing: known, owner: wantedOwner(settings, known), same: false };
	if (same) return undefined;
	if (destination === "") throw new DiscoError("DESTINATION_MISSING", "missing destination; write SOURCE:DESTINATION");
	const mode = settings.mode ?? existing?.mode ?? newFileMode;
	const named = <T>(step: () => Promise<T>): Promise<T> =>
		step().catch((error: unknown) => unwritable(destination, error));
	const staged = await named(async () => {
		await prepareDir(settings, dirname(target.path));
		return stageContent(target, content, { mode, ...ownerOption(owner, existing) });
	});
	const steps = {
		backUp: () =>
			named(async () => {
				if (settings.backup && existing !== undefined) await backUp(target.path, `${destination}.bak`, existing);
			}),
		place: () => named(() => staged.place()),
		settle: () => named(staged.settle),
	};
	return {
		destination,
		temporary: staged.temporary,
		get previous() {
			return existing?.content();
		},
		isStream: target.isStream,
		worldReadable: !target.isStream && (mode & 0o004) !== 0,
		discard: staged.discard,
		...steps,
		async swap() {
			await steps.backUp();
			await steps.place();
			await steps.settle();
		},
		restore: () =>
			named(async () => {
				if (existing === undefined) {
					if (!target.isStream) await unlink(target.path);
					return;
				}
				const { uid, gid } = existing;
				const previousOwner = process.getuid?.() === 0 ? { owner: { uid, gid } } : {};
				await writeContent(target, existing.content(), { mode: existing.mode, ...previousOwner });
			}),
	};
}

function targetOf({ destination, compat }: WriteSettings): Destination {
	try {
		const target = resolveDestination(destination);
		return compat === true && !target.isStream ? { path: destination, isStream: false } : target;
	} catch (error) {
		return unwritable(destination, error);
	}
}

/** Returns the existing destination, and whether it already has the wanted content, owner and mode. */
async function compared(settings: WriteSettings, { isStream }: Destination, content: Uint8Array) {
	const { destination, mode, compat } = settings;
	const existing = destination === "" || isStream ? undefined : await readExisting(destination);

	// Windows has no permission bits.
	const sameMode = mode === undefined || mode === existing?.mode || compat === true || process.platform === "win32";
	const owner = wantedOwner(settings, existing);
	const sameOwner = owner === undefined || (owner.uid === existing?.uid && owner.gid === existing.gid);
	return { existing, owner, same: existing !== undefined && sameOwner && sameMode && existing.bytes.equals(content) };
}

function unwritable(destination: string, error: unknown): never {
	if (error instanceof DiscoError) throw error;
	const advice = errorCode(error) === "EACCES" ? "; allow this user to write to its directory" : "";
	throw new DiscoError("DESTINATION_UNWRITABLE", `cannot write ${destination}: ${reason(error)}${advice}`, {
		cause: error,
	});
}

async function readExisting(destination: string): Promise<(Existing & { readonly bytes: Buffer }) | undefined> {
	try {
		const info = await stat(destination);
		if (info.isDirectory()) throw new DiscoError("DESTINATION_UNWRITABLE", `cannot write ${destination}: is a folder`);
		const bytes = await readFile(destination);
		return { bytes, content: () => bytes, mode: info.mode & 0o7777, uid: info.uid, gid: info.gid };
	} catch (error) {
		// Ignore a missing file, a broken link or a path below a file here, because writing will fail with the exact reason.
		if (errorCode(error) === "ENOENT" || errorCode(error) === "ENOTDIR") return undefined;
		if (error instanceof DiscoError) throw error;
		throw new DiscoError("DESTINATION_UNWRITABLE", `cannot read ${destination}: ${reason(error)}`, { cause: error });
	}
}

function wantedOwner(settings: WriteSettings, existing: Existing | undefined) {
	if (settings.user === undefined && settings.group === undefined) return undefined;
	return {
		uid: settings.user === undefined ? (existing?.uid ?? process.getuid?.() ?? 0) : userId(settings.user),
		gid: settings.group === undefined ? (existing?.gid ?? process.getgid?.() ?? 0) : groupId(settings.group),
	};
}

/** Returns the owner to set. Another user's file keeps its owner if we run as root, because only root can change owners. */
function ownerOption(
	owner: { readonly uid: number; readonly gid: number } | undefined,
	existing: Existing | undefined,
) {
	if (owner !== undefined) return { owner };
	if (existing === undefined || process.getuid?.() !== 0) return {};
	return { owner: { uid: existing.uid, gid: existing.gid } };
}

async function prepareDir({ destination, createDirs }: WriteSettings, dir: string): Promise<void> {
	if (createDirs) {
		makeDirs(dir, 0o755);
		return;
	}
	const there = await stat(dir).then(
		(info) => info.isDirectory(),
		() => false,
	);
	if (!there) {
		throw new DiscoError(
			"DESTINATION_UNWRITABLE",
			`cannot write ${destination}: parent directory is missing (create_dest_dirs is false)`,
		);
	}
}

/** Links the old content to a second name, which replaces an earlier backup. */
async function backUp(path: string, backup: string, { content, mode }: Existing): Promise<void> {
	await unlink(backup).catch((error: unknown) => {
		if (errorCode(error) !== "ENOENT") throw error;
	});

	// A mounted file cannot be linked, and some file systems have no hard links.
	await link(path, backup).catch(() => writeFileAtomic(backup, content(), { mode }));
}

/** Returns Node's message without the system call and the paths, which the message already contains. */
function reason(error: unknown): string {
	const words: Readonly<Record<string, string>> = {
		EACCES: "permission denied",
		ENOENT: "the folder does not exist or takes no files",
		EPERM: "not permitted",
		ENOTDIR: "a part of the path is a file, not a folder",
		EEXIST: "a part of the path is a file, not a folder",
		EROFS: "the file system is read-only",
		ENOSPC: "no space left on the device",
		ENXIO: "no program reads from this pipe or device",
		EISDIR: "is a folder",
	};
	return words[errorCode(error) ?? ""] ?? errorMessage(error);
}
