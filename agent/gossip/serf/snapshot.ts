import { Activity, type Address, type AppendFile, type Clock, type Disk, type Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { SerfEvent } from "./member.ts";

/** A member that was alive when the file was last written. */
export interface RememberedMember {
	readonly name: string;
	readonly address: Address;
}

/** The state that the previous run stored. */
interface SnapshotState {
	readonly alive: ReadonlyMap<string, Address>;
	readonly clock: number;
	readonly eventClock: number;
	readonly queryClock: number;
}

/** Serf's three Lamport clocks: for joins and leaves (`clock`), for user events, and for queries. */
export interface SnapshotClocks {
	readonly clock: number;
	readonly eventClock: number;
	readonly queryClock: number;
}

const flushIntervalMs = 500;
/** The file is compacted when it exceeds both this size and `compactBytesPerMember` for each member. */
const compactAboveBytes = 128 * 1024;
const compactBytesPerMember = 256;
/** Larger files are ignored, because we never write one that large. */
const readSizeBytesMax = 64 * 1024 * 1024;

/** Matches a line of the file: `KEY` or `KEY: VALUE`. */
const linePattern = /^([a-z-]+)(?:: (.*))?$/;
/** Matches the value of an `alive` line: `NAME HOST:PORT`, with brackets around an IPv6 host. */
const aliveValuePattern = /^(.*) \[?([0-9a-fA-F.:]+?)\]?:(\d+)$/;

/**
 * Stores the members and clocks in a file for the next start, in Serf's format. The file is an append-only list of
 * lines such as `alive: web1 10.0.0.1:8301`, `not-alive: web1` and `clock: 42`. The pool works without the file, so a
 * failed write is only logged, and the next write replaces the whole file.
 */
export interface PoolSnapshot {
	/** Members to rejoin. Empty if this node left the pool, unless `rejoinAfterLeave` is set. */
	readonly members: readonly RememberedMember[];
	readonly clocks: SnapshotClocks;
	/** Must be called with every event. */
	onEvent(event: SerfEvent): void;
	/** Records that we left, so that the next start does not rejoin the pool unless `rejoinAfterLeave` is set. */
	leave(): Promise<void>;
	/** Writes the remaining lines and closes the file. Idempotent. */
	close(): Promise<void>;
}

/** Reads the snapshot and opens it for writing. Fails with the system's error if the file cannot be read or opened. */
export async function openSnapshot(deps: {
	readonly disk: Disk;
	/** The file's directory must exist. */
	readonly path: string;
	readonly rejoinAfterLeave: boolean;
	readonly clock: Clock;
	readonly clocks: () => SnapshotClocks;
	readonly logger: Logger;
}): Promise<PoolSnapshot> {
	const { disk, path, clock, logger } = deps;
	const previous = parseSnapshot(await disk.read(path), deps.rejoinAfterLeave);
	const alive = new Map(previous.alive);
	// Only the events of this pool matter here, and not the other events of the agent.
	const activity = new Activity(clock);

	let file: AppendFile = await disk.openAppend(path);
	let pendingLines: string[] = [];
	let writtenClocks: SnapshotClocks = previous;
	let writing: Promise<void> = Promise.resolve();
	let timer: Timer | undefined;
	let closed = false;
	let hasLeft = false;
	/** Set after a failed write. The end of the file is then in an unknown state, so the whole file must be rewritten. */
	let needsRewrite = false;
	const warn = (error: unknown) => logger.warn(`cannot write ${path}: ${errorMessage(error)}; will retry`);

	/** Returns a line for each clock that has advanced since it was last written, and records the new values. */
	function takeClockLines(): readonly string[] {
		const current = deps.clocks();
		const lines: string[] = [];
		// A clock holds the next unused time, but the file stores the last time that was seen.
		if (current.clock - 1 > writtenClocks.clock) lines.push(`clock: ${current.clock - 1}`);
		if (current.eventClock - 1 > writtenClocks.eventClock) lines.push(`event-clock: ${current.eventClock - 1}`);
		if (current.queryClock - 1 > writtenClocks.queryClock) lines.push(`query-clock: ${current.queryClock - 1}`);

		writtenClocks = {
			clock: Math.max(writtenClocks.clock, current.clock - 1),
			eventClock: Math.max(writtenClocks.eventClock, current.eventClock - 1),
			queryClock: Math.max(writtenClocks.queryClock, current.queryClock - 1),
		};
		return lines;
	}

	async function flush(): Promise<void> {
		const lines = [...pendingLines, ...takeClockLines()];
		pendingLines = [];
		if (needsRewrite) return rewrite();
		if (lines.length === 0) return;

		// If the append throws, the flag stays set.
		needsRewrite = true;
		await file.append([encodeLines(lines)]);
		needsRewrite = false;

		if (file.sizeBytes > Math.max(compactAboveBytes, compactBytesPerMember * alive.size)) await rewrite();
	}

	/** Replaces the file with one that contains only the current members and clocks. */
	async function rewrite(): Promise<void> {
		needsRewrite = true;
		const members = [...alive].map(([name, address]) => aliveLine(name, address));
		const { clock: time, eventClock, queryClock } = writtenClocks;
		const clocks = [`clock: ${time}`, `event-clock: ${eventClock}`, `query-clock: ${queryClock}`];

		await file.close();
		await disk.writeAtomic(path, encodeLines([...members, ...clocks, ...(hasLeft ? ["leave"] : [])]), 0o600);
		file = await disk.openAppend(path);
		needsRewrite = false;
	}

	function scheduleFlush(): void {
		const flushAndRepeat = () => {
			if (closed) return;
			writing = flush().catch(warn);
			void writing.then(scheduleFlush);
		};
		timer = activity.afterTick(flushIntervalMs, flushAndRepeat, { hasWork: needsRewrite || pendingLines.length > 0 });
	}

	scheduleFlush();

	return {
		members: [...previous.alive].map(([name, address]) => ({ name, address })),
		clocks: { clock: previous.clock, eventClock: previous.eventClock, queryClock: previous.queryClock },
		onEvent(event) {
			activity.notify();
			if (closed || !("member" in event)) return;

			const { name, address } = event.member;
			if (event.kind === "join" || event.kind === "update") {
				alive.set(name, address);
				pendingLines.push(aliveLine(name, address));
			} else if (alive.delete(name)) pendingLines.push(`not-alive: ${name}`);
		},

		async leave() {
			if (!deps.rejoinAfterLeave) alive.clear();
			hasLeft = true;
			pendingLines.push("leave");

			await writing;
			// Only warn, because an agent must be able to leave and stop when the disk is full.
			await flush()
				.then(() => file.sync())
				.catch(warn);
		},

		async close() {
			if (closed) return;
			closed = true;
			timer?.cancel();

			await writing;
			await flush().catch(warn);
			await file.close().catch(warn);
		},
	};
}

/** Returns all members in a snapshot, including those that have failed or left since it was last compacted. */
export async function readRecordedMembers(
	disk: Pick<Disk, "read">,
	path: string,
): Promise<readonly RememberedMember[]> {
	return parseLines(await disk.read(path)).flatMap(({ key, value }) =>
		key === "alive" ? (parseMember(value) ?? []) : [],
	);
}

function parseMember(value: string): RememberedMember | undefined {
	const [, name = "", host = "", port = ""] = aliveValuePattern.exec(value) ?? [];
	return name === "" ? undefined : { name, address: { host, port: Number(port) } };
}

function parseLines(content: Uint8Array | undefined): readonly { readonly key: string; readonly value: string }[] {
	const text = content === undefined || content.length > readSizeBytesMax ? "" : new TextDecoder().decode(content);
	return text.split("\n").map((line) => {
		const [, key = "", value = ""] = linePattern.exec(line) ?? [];
		return { key, value };
	});
}

/** Reads a snapshot. Skips malformed lines, for example a last line that was cut off. */
function parseSnapshot(content: Uint8Array | undefined, rejoinAfterLeave: boolean): SnapshotState {
	const alive = new Map<string, Address>();
	const clocks = { clock: 0, eventClock: 0, queryClock: 0 };

	for (const { key, value } of parseLines(content)) {
		switch (key) {
			case "alive": {
				const member = parseMember(value);
				if (member !== undefined) alive.set(member.name, member.address);
				break;
			}
			case "not-alive":
				alive.delete(value);
				break;
			case "clock":
				clocks.clock = parseLamportTime(value, clocks.clock);
				break;
			case "event-clock":
				clocks.eventClock = parseLamportTime(value, clocks.eventClock);
				break;
			case "query-clock":
				clocks.queryClock = parseLamportTime(value, clocks.queryClock);
				break;
			case "leave":
				if (rejoinAfterLeave) break;
				alive.clear();
				Object.assign(clocks, { clock: 0, eventClock: 0, queryClock: 0 });
				break;
		}
	}

	return { alive, ...clocks };
}

function parseLamportTime(text: string, fallback: number): number {
	const time = Number(text);
	return /^\d+$/.test(text) && Number.isSafeInteger(time) ? time : fallback;
}

function aliveLine(name: string, { host, port }: Address): string {
	return `alive: ${name} ${host.includes(":") ? `[${host}]` : host}:${port}`;
}

function encodeLines(lines: readonly string[]): Uint8Array {
	return new TextEncoder().encode(`${lines.join("\n")}\n`);
}
