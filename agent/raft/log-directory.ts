import type { Disk } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { unknownFormat } from "./segment-scan.ts";

/**
 * Files in the log directory:
 *
 * - `raft.db`: one line with the name and version of the layout. The file deliberately has the same name as Consul's
 *   database, so that Consul fails if it is started on our directory, instead of starting with an empty state.
 *   Likewise, disco rejects Consul's database
 * - `vote`: the current term and vote (`hard-state.ts`)
 * - `commit`: the newest entry that is known to be committed (`commit-file.ts`)
 * - `given-up`: keeps a server from starting after the cluster was recovered without it
 *   (`agent/data-directory/given-up.ts`)
 * - `peers.info`: instructions for operators whose cluster has lost servers
 * - `log-NUMBER`: a segment of the log; the number (20 digits, so that names sort) is the index of its first entry
 * - `snapshot-NUMBER`: the state after entry NUMBER
 * - `*.tmp`: left behind by a crash, removed at the next start
 */
export const raftFormat = "disco-raft 1";
const layoutFile = "raft.db";
/** The size limit for the layout file. A larger file cannot be ours. */
const layoutBytesMax = 64;

const peersInfo = `If so many servers in this datacenter are lost that no leader can be elected, stop the remaining servers, write the same file
peers.json next to this file on each of them, and start them again:

[
  { "id": "the server's node id", "address": "10.0.0.1:8300", "non_voter": false }
]

The file must list every remaining server. A server reads it once at startup and removes it. The servers elect a leader when all of them
run, and continue with the newest of their logs. Writes that no remaining server had received are lost.
`;

export interface LogFiles {
	/** Index of each segment's first entry, ascending. */
	readonly segments: readonly number[];
	/** Indexes of the snapshots, ascending. */
	readonly snapshots: readonly number[];
}

export function segmentPath(dir: string, firstIndex: number): string {
	return `${dir}/log-${padIndex(firstIndex)}`;
}

export function snapshotPath(dir: string, index: number): string {
	return `${dir}/snapshot-${padIndex(index)}`;
}

/** Marks the directory as having the Raft layout. */
export async function writeRaftLayout(disk: Disk, dir: string): Promise<void> {
	await disk.writeAtomic(`${dir}/${layoutFile}`, new TextEncoder().encode(`${raftFormat}\n`));
}

/** Returns the names of the log files that should be in the directory but are missing. */
export async function findMissingFiles(disk: Disk, dir: string, { segments, snapshots }: LogFiles): Promise<string[]> {
	const presentNames = await disk.list(dir);
	const expected = [
		layoutFile,
		"vote",
		...segments.map((first) => `log-${padIndex(first)}`),
		...snapshots.map((index) => `snapshot-${padIndex(index)}`),
	];
	return expected.filter((name) => !presentNames.includes(name));
}

/**
 * Creates the directory if needed, removes leftovers from a crash, and returns the log's files. Fails with
 * `LOG_FORMAT_UNKNOWN` if the directory has another layout.
 */
export async function openLogDir(disk: Disk, dir: string): Promise<LogFiles> {
	await disk.makeDir(dir);
	const layout = await readLogLayout(disk, dir);
	const names = await disk.list(dir);

	for (const name of names) if (name.endsWith(".tmp")) await disk.remove(`${dir}/${name}`);
	const files = { segments: parseFileNumbers(names, "log-"), snapshots: parseFileNumbers(names, "snapshot-") };

	const path = `${dir}/${layoutFile}`;
	if (layout === undefined && files.segments.length + files.snapshots.length > 0)
		throw unknownFormat(path, "(missing)", JSON.stringify(raftFormat));
	if (layout !== undefined && layout !== raftFormat)
		throw unknownFormat(path, JSON.stringify(layout), JSON.stringify(raftFormat));

	// The layout file is missing in a new directory, and a power failure can blank it.
	if (isBlank((await disk.read(path)) ?? new Uint8Array())) await writeRaftLayout(disk, dir);
	if (!names.includes("peers.info")) await disk.writeAtomic(`${dir}/peers.info`, new TextEncoder().encode(peersInfo));

	return files;
}

/**
 * Returns the layout of a log directory (such as "disco-raft 1"), or undefined for a new directory. Fails with
 * `LOG_FORMAT_UNKNOWN` if the directory holds another program's state.
 */
export async function readLogLayout(disk: Disk, dir: string): Promise<string | undefined> {
	const path = `${dir}/${layoutFile}`;
	const content = await disk.read(path);
	// Without a usable layout file, the vote file shows that the directory is ours.
	if (content === undefined || isBlank(content))
		return (await disk.list(dir)).includes("vote") ? raftFormat : undefined;

	const line = new TextDecoder().decode(content.subarray(0, layoutBytesMax));
	if (content.length <= layoutBytesMax && /^disco-[a-z]+ \d+\n$/.test(line)) return line.trim();

	throw new DiscoError(
		"LOG_FORMAT_UNKNOWN",
		`${path} is not a disco log: it is Consul's database, or it is damaged. Start with an empty data directory. To import Consul's data, use ` +
			"`disco migrate` while the Consul servers are running, or `disco snapshot restore` with a Consul snapshot",
	);
}

/**
 * Returns true if the bytes look like our layout file after a power failure: empty or all zeros. The length must also
 * match that of our layout file, so that another program's zero-filled database is not mistaken for it.
 */
function isBlank(bytes: Uint8Array): boolean {
	const hasExpectedLength = [0, raftFormat.length + 1].includes(bytes.length);
	return hasExpectedLength && bytes.every((byte) => byte === 0);
}

function parseFileNumbers(names: readonly string[], prefix: string): number[] {
	return names.map((name) => parseFileNumber(name, prefix)).filter((number) => number !== undefined);
}

/** Returns the number in a file's name, or undefined if the name has another form. */
function parseFileNumber(name: string, prefix: string): number | undefined {
	const number = name.startsWith(prefix) ? name.slice(prefix.length) : "";
	return /^\d{20}$/.test(number) ? Number(number) : undefined;
}

function padIndex(index: number): string {
	return String(index).padStart(20, "0");
}
