/**
 * Describes the short-lived container that copies the changed files of another container's writable mounts into a
 * volume. Like the search for writes, it runs disco's own image.
 */
import type { Container } from "../plan/container.ts";
import { listWritableSources } from "../plan/mounts.ts";
import { describeSearch, type WriteSearch } from "./write-search.ts";

export type CopyResult = "copied" | "unwritten" | "no room" | "failed";

export interface WriteCopy extends WriteSearch {
	/** The name of a volume that does not exist yet. */
	readonly volume: string;
	readonly project: string;
	/** When the copy was made, in the form of a release's time. */
	readonly time: string;
}

/** The labels of such a volume. */
export const copyLabels = { project: "disco.copy.project", time: "disco.copy.time" } as const;

/** Node and Docker use none of these exit codes, so a crash cannot pass for a result. */
const exitCodes = { copied: 70, unwritten: 71, "no room": 72 } as const;
/** The copy leaves this much room, because the older version must still be able to write. */
const reserveBytes = 256 * 1024 * 1024;

/**
 * Takes the time, the limit, the room to leave, and pairs of a source and its destination as arguments. It lists all
 * changed files and links before it copies one, so that it never fills the disk. They keep their owner, mode and
 * modification time. It follows no link, and leaves out sockets and devices.
 */
export const copyScript = `
const fs = require("node:fs");
const [since, limit, reserve, root, ...mounts] = process.argv.slice(1);
const join = (path, name) => Buffer.concat([path, Buffer.from("/"), name]);
const [directories, changed, made] = [[], [], []];
const requireTime = () => performance.now() > Number(limit) && process.exit(1);

// A running program may remove a file or a directory at any time.
function unlessRemoved(step) {
	try {
		return step();
	} catch (error) {
		if (error.code !== "ENOENT") throw error;
	}
}

function visit(from, to, parent) {
	requireTime();
	const stat = fs.lstatSync(from, { throwIfNoEntry: false });
	if (stat?.isDirectory()) directories.push({ from, to, parent, stat });
	if (!stat?.isFile() && !stat?.isSymbolicLink()) return;
	if (stat.ctimeMs + (stat.ctimeMs % 1000 === 0 ? 1000 : 0) >= Number(since)) changed.push({ from, to, parent, stat });
}

for (let at = 0; at < mounts.length; at += 2) visit(Buffer.from(mounts[at]), Buffer.from(root + mounts[at + 1]));
for (const parent of directories) {
	const directory = unlessRemoved(() => fs.opendirSync(parent.from, { encoding: "buffer", bufferSize: 1024 }));
	if (!directory) continue;
	for (let child; (child = directory.readSync()); ) visit(join(parent.from, child.name), join(parent.to, child.name), parent);
	directory.closeSync();
}
if (changed.length === 0) process.exit(${exitCodes.unwritten});

const { bavail, bsize } = fs.statfsSync(root);
const bytes = changed.reduce((sum, { stat }) => sum + stat.size + bsize, Number(reserve));
if (bytes > bavail * bsize) process.exit(${exitCodes["no room"]});

function finish({ to, stat }) {
	fs.lchownSync(to, stat.uid, stat.gid);
	fs.lutimesSync(to, stat.atime, stat.mtime);
	if (stat.isSymbolicLink()) return;

	const descriptor = fs.openSync(to, "r");
	fs.fchmodSync(descriptor, stat.mode & 0o1777);
	fs.fsyncSync(descriptor);
	fs.closeSync(descriptor);
}

try {
	for (const entry of changed) {
		requireTime();
		fs.mkdirSync(entry.to.subarray(0, entry.to.lastIndexOf("/")), { recursive: true });
		for (let each = entry.parent; each && !each.isMade; each = each.parent) made.push(Object.assign(each, { isMade: true }));

		unlessRemoved(() => {
			if (entry.stat.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(entry.from, "buffer"), entry.to);
			else fs.copyFileSync(entry.from, entry.to, fs.constants.COPYFILE_FICLONE);
			finish(entry);
		});
	}
	for (const directory of made) finish(directory);
} catch (error) {
	if (!["ENOSPC", "EDQUOT"].includes(error.code)) throw error;
	process.exit(${exitCodes["no room"]});
}
process.exit(${exitCodes.copied});
`;

/** Describes the copying container. In the volume, each file has the path that it has in `container`. */
export function describeCopy(container: Container, copy: WriteCopy): object {
	const { HostConfig, ...search } = describeSearch(container, copy);
	const paths = listWritableSources(container).flatMap(({ Destination }, at) => [`/search/${at}`, Destination]);

	return {
		...search,
		Entrypoint: [
			"node",
			"-e",
			copyScript,
			...[copy.sinceMs, copy.limitMs, reserveBytes].map(String),
			"/copy",
			...paths,
		],
		HostConfig: {
			...HostConfig,
			Mounts: [...HostConfig.Mounts, { Type: "volume", Source: copy.volume, Target: "/copy" }],
			CapAdd: [...HostConfig.CapAdd, "CHOWN", "FOWNER"],
		},
	};
}

export function parseCopyResult(exitCode: number | undefined): CopyResult {
	return (["copied", "unwritten", "no room"] as const).find((result) => exitCodes[result] === exitCode) ?? "failed";
}
