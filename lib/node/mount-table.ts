/** Reads Linux's `/proc/PID/mountinfo`. Paths are in Latin-1, so that each character stands for one byte. */

export interface Mount {
	/** What is mounted: the device, and the path from the root of its file system. It is the same in all containers. */
	readonly source: string;
	readonly mountPoint: string;
}

/** Linux appends this to the source of a mount whose file was deleted or replaced. */
export const replacedSuffix = "//deleted";

export function parseMounts(text: string): readonly Mount[] {
	return text.split("\n").flatMap((line) => {
		const [, , device, root, mountPoint] = line.split(" ", 5);
		if (root === undefined || mountPoint === undefined) return [];
		return { source: `${device} ${decodePath(root)}`, mountPoint: decodePath(mountPoint) };
	});
}

/** Returns the source that a mount of this file would have. `realPath` has no symbolic links. */
export function sourceOf(realPath: string, ownMounts: readonly Mount[]): string | undefined {
	const path = Buffer.from(realPath).toString("latin1");

	// The deepest mount holds the file. Of two on the same mount point, the later one covers the other.
	let holder: Mount | undefined;
	for (const mount of ownMounts) {
		const isAbove = `${path}/`.startsWith(`${withoutFinalSlash(mount.mountPoint)}/`);
		if (isAbove && mount.mountPoint.length >= (holder?.mountPoint.length ?? 0)) holder = mount;
	}

	return holder && withoutFinalSlash(holder.source) + path.slice(withoutFinalSlash(holder.mountPoint).length);
}

function withoutFinalSlash(path: string): string {
	return path.endsWith("/") ? path.slice(0, -1) : path;
}

function decodePath(path: string): string {
	return path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
