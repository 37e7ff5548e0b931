/**
 * Describes the short-lived container that looks for changed files in another container's writable mounts. It runs
 * disco's own image, because the other one may have no tools, and may have stopped.
 */
import type { Container } from "../plan/container.ts";
import { listWritableSources } from "../plan/mounts.ts";

/** The result of a search. It is `unknown` if the search could not run, or did not finish in time. */
export type Writes = "written" | "unwritten" | "unknown";

export interface WriteSearch {
	/** The image of the host's disco container. */
	readonly image: string;
	/** Only changes from this time on count. It is a time of the host's clock. */
	readonly sinceMs: number;
	readonly limitMs: number;
}

/** Node and Docker use neither of these exit codes, so a crash cannot pass for a result. */
const [writtenCode, unwrittenCode] = [70, 71];

/**
 * Takes the time, the limit and the paths as arguments, and stops at the first changed entry. It visits the upper
 * directories first, because a database's files are rarely deep in a volume. It follows no symbolic link.
 *
 * It reads the change time, because a program such as `cp -a` can set any modification time. A time without a fraction
 * may come from a file system that counts only seconds. An entry that vanishes during the search is a write, too.
 */
export const searchScript = `
const { lstatSync, opendirSync } = require("node:fs");
const [since, limit, ...mounts] = process.argv.slice(1);
const [slash, directories] = [Buffer.from("/"), []];

function visit(path) {
	const entry = lstatSync(path, { throwIfNoEntry: false });
	const timeMs = entry?.ctimeMs ?? Infinity;
	if (timeMs + (timeMs % 1000 === 0 ? 1000 : 0) >= Number(since)) process.exit(${writtenCode});
	if (performance.now() > Number(limit)) process.exit(1);
	if (entry.isDirectory()) directories.push(path);
}

for (const mount of mounts) visit(Buffer.from(mount));
for (const path of directories) {
	const directory = opendirSync(path, { encoding: "buffer", bufferSize: 1024 });
	for (let child; (child = directory.readSync()); ) visit(Buffer.concat([path, slash, child.name]));
	directory.closeSync();
}
process.exit(${unwrittenCode});
`;

/** Returns the description of the container that searches the mounts of `container`. It can only read them. */
export function describeSearch(container: Container, { image, sinceMs, limitMs }: WriteSearch) {
	// The mounts get other paths than in the container, because they could hide Node or its libraries.
	const mounts = listWritableSources(container).map(({ Type, Source }, at) => ({
		Type,
		Source,
		Target: `/search/${at}`,
		ReadOnly: true,
	}));

	return {
		Image: image,
		Entrypoint: ["node", "-e", searchScript, String(sinceMs), String(limitMs), ...mounts.map(({ Target }) => Target)],
		User: "0",
		Healthcheck: { Test: ["NONE"] },
		Labels: { "disco.balancer": "false" },
		HostConfig: {
			// Without the tmpfs, Docker would create a volume for the image's VOLUME.
			Mounts: [...mounts, { Type: "tmpfs", Target: "/data" }],
			AutoRemove: true,
			NetworkMode: "none",
			CapDrop: ["ALL"],
			CapAdd: ["DAC_OVERRIDE"],
			// SELinux would otherwise hide the files that are labelled for the other container.
			SecurityOpt: ["label=disable"],
		},
	};
}

export function parseSearchResult(exitCode: number | undefined): Writes {
	if (exitCode === writtenCode) return "written";
	return exitCode === unwrittenCode ? "unwritten" : "unknown";
}
