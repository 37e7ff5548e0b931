import { DiscoError } from "../../lib/errors.ts";
import type { Peer } from "../raft/index.ts";
import type { KeyValue } from "./client/index.ts";

/** Version of the key layout and the batch encoding. */
export const layoutVersion = 1;

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** The etcd keys that the log uses under its prefix. */
export interface LogKeys {
	/** Holds the `Format`, which identifies the owner and the layout of the data. */
	readonly format: string;
	/** Holds the `Position` of the log's last entry. */
	readonly head: string;
	/** Holds the `LeaderRecord`. It exists only while there is a leader. */
	readonly leader: string;
	/** Holds the `SnapshotHead` of the newest snapshot. */
	readonly snapshotHead: string;
	/** Exists while the log is missing, and a running server still has the state (`missing-log.ts`). */
	readonly survivor: string;
	/** Returns the key of the batch that starts at this index. */
	batch(index: number): string;
	/** The first key after all batches. */
	readonly batchesEnd: string;
	/**
	 * Returns the key prefix of a snapshot's parts or, without a name, of all snapshots. Snapshots are stored in parts
	 * because etcd limits the size of a request.
	 */
	parts(name?: string): string;
	part(name: string, number: number): string;
}

export function createLogKeys(prefix: string): LogKeys {
	// Pad numbers, so that keys sort in numeric order.
	const zeroPad = (value: number) => String(value).padStart(16, "0");
	const parts = (name?: string) => `${prefix}snapshot/${name === undefined ? "" : `${name}/`}`;
	return {
		format: `${prefix}format`,
		head: `${prefix}head`,
		leader: `${prefix}leader`,
		snapshotHead: `${prefix}snapshot-head`,
		survivor: `${prefix}survivor`,
		batch: (index) => `${prefix}log/${zeroPad(index)}`,
		batchesEnd: `${prefix}log0`,
		parts,
		part: (name, number) => parts(name) + zeroPad(number),
	};
}

/**
 * Returns the end of the range of keys that begin with `start`, which must end with a slash. It replaces the slash with
 * `0`, the next character in ASCII.
 */
export function prefixRangeEnd(start: string): string {
	return `${start.slice(0, -1)}0`;
}

/** A position in the log, such as the end of the log or the last entry that a snapshot covers. */
export interface Position {
	/** Index of the last entry. */
	readonly index: number;
	/** Random ID of the last batch. */
	readonly batch: string;
}

export function encodeHead({ index, batch }: Position): Uint8Array {
	return encoder.encode(`${index} ${batch}`);
}

export function decodeHead(value: Uint8Array): Position {
	const [index = "", batch = ""] = decoder.decode(value).split(" ");
	return { index: Number(index), batch };
}

/** The value of the `leader` key. */
export interface LeaderRecord extends Peer {
	/**
	 * The server that should take over, set just before the leader resigns. The other servers delay their election
	 * attempts.
	 */
	readonly successor?: string;
}

/** A snapshot in etcd: the state after the entry at `index`. */
export interface SnapshotHead extends Position {
	readonly name: string;
	readonly partCount: number;
	readonly sizeBytes: number;
}

export interface Format {
	readonly layout: number;
	readonly datacenter: string;
	/** The log's random ID. Logs that were created by versions up to 0.9.0 have none. */
	readonly id?: string;
}

export function encodeRecord(record: LeaderRecord | SnapshotHead | Format): Uint8Array {
	return encoder.encode(JSON.stringify(record));
}

export function decodeRecord<Kind extends LeaderRecord | SnapshotHead | Format>(value: Uint8Array): Kind {
	return JSON.parse(decoder.decode(value));
}

function readFormat(value: Uint8Array): Format | undefined {
	try {
		const format = decodeRecord<Format>(value);
		return typeof format.layout === "number" && typeof format.datacenter === "string" ? format : undefined;
	} catch {
		return undefined;
	}
}

/**
 * Fails with `ENGINE_FOREIGN` if the data belongs to another program, another datacenter, or a newer version of disco.
 */
export function checkFormat(value: Uint8Array, { prefix, datacenter }: { prefix: string; datacenter: string }): void {
	const format = readFormat(value);
	if (format === undefined)
		throw new DiscoError(
			"ENGINE_FOREIGN",
			`the key ${prefix}format in etcd was written by another program; use a different prefix in the engine option: etcd://HOST:PORT/PREFIX`,
		);

	if (format.datacenter !== datacenter)
		throw new DiscoError(
			"ENGINE_FOREIGN",
			`the prefix ${prefix} in etcd belongs to the datacenter ${format.datacenter}, not to ${datacenter}; use a different prefix in the engine option: etcd://HOST:PORT/PREFIX`,
		);

	if (format.layout > layoutVersion)
		throw new DiscoError(
			"ENGINE_FOREIGN",
			`the data under ${prefix} in etcd was written by a newer version of disco (layout ${format.layout}; this version supports layout ${layoutVersion}); install the newer version`,
		);
}

/**
 * Returns the ID of the log that has this `format` key. A log without a random ID is identified by the key's creation
 * revision, which a backup of etcd preserves.
 */
export function readLogId({ value, createRevision }: Pick<KeyValue, "value" | "createRevision">): string {
	return readFormat(value)?.id ?? `revision-${createRevision}`;
}

export function toHex(bytes: Uint8Array): string {
	return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
