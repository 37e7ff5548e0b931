import { tryParseDurationMs } from "../../../lib/duration.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { type Announcement, makeRoom, type NodeDirectory, withRoom } from "../swim/node-directory.ts";
import { decodeTags, type JoinIntent, type LeaveIntent } from "../wire/serf-messages.ts";
import type { LamportClock } from "./lamport-clock.ts";
import type { Member, MemberStatus, SerfEvent } from "./member.ts";
import type { SerfSettings } from "./settings.ts";

/**
 * A member's announcement that it is joining or leaving. Intents let the pool distinguish a graceful leave from a
 * failure. An intent about a node that is not known yet is remembered until that node joins.
 */
interface Intent {
	readonly kind: "join" | "leave";
	/** The Lamport time. Of two intents about the same node, the later one wins. */
	readonly time: number;
	readonly receivedMs: number;
}

/** Maximum number of remembered intents about unknown nodes. */
const intentsMax = 16_384;

/** Maps the numbers stored in `#statuses` to statuses. 0 means that the node is not in the table. */
const statuses: readonly (MemberStatus | undefined)[] = [undefined, "alive", "leaving", "left", "failed"];

/**
 * The members and their status, computed from the membership layer's notifications (`onJoin`, `onLeave`, `onUpdate`)
 * and the members' own intents.
 *
 * To save memory, the table has one array per field, indexed by the number that `NodeDirectory` assigns to each node.
 * That takes about 17 bytes per member. `Member` objects are created on demand and are immutable.
 */
export class MemberTable {
	readonly #directory: NodeDirectory;
	#announcements: (Announcement | undefined)[] = [];
	#statuses = new Uint8Array();
	#statusTimes = new Float64Array();
	readonly #goneSinceMs = new Map<number, number>();
	readonly #intents = new Map<string, Intent>();
	readonly #self: string;
	readonly #clock: Clock;
	readonly #lamport: LamportClock;
	readonly #settings: SerfSettings;
	readonly #emit: (event: SerfEvent) => void;
	/** Called when another member wrongly claims that we left. */
	readonly #refuteLeave: () => void;

	constructor(deps: {
		readonly self: string;
		readonly directory: NodeDirectory;
		readonly clock: Clock;
		readonly lamport: LamportClock;
		readonly settings: SerfSettings;
		readonly emit: (event: SerfEvent) => void;
		readonly refuteLeave: () => void;
	}) {
		this.#self = deps.self;
		this.#directory = deps.directory;
		this.#clock = deps.clock;
		this.#lamport = deps.lamport;
		this.#settings = deps.settings;
		this.#emit = deps.emit;
		this.#refuteLeave = deps.refuteLeave;
	}

	get(name: string): Member | undefined {
		const number = this.#getNodeNumber(name);
		return number === undefined ? undefined : this.#member(number);
	}

	statusOf(name: string): MemberStatus | undefined {
		const number = this.#directory.getNodeNumber(name);
		return number === undefined ? undefined : statuses[this.#statuses[number] ?? 0];
	}

	all(): readonly Member[] {
		return this.#listNodeNumbers().map((number) => this.#member(number));
	}

	count(status: MemberStatus): number {
		const statusCode = statuses.indexOf(status);
		let count = 0;
		for (const stored of this.#statuses) if (stored === statusCode) count++;
		return count;
	}

	/**
	 * Returns the Lamport time of each member's status, by name, for a push/pull (a full state exchange). Members that
	 * are leaving are omitted: the receiver would treat their entry as a join, then ignore their leave intent because it
	 * has the same time, and finally report them as failed.
	 */
	statusTimes(): ReadonlyMap<string, number> {
		const included = this.#listNodeNumbers().filter((number) => this.#statusAt(number) !== "leaving");
		return new Map(included.map((number) => [this.#getNodeName(number), this.#statusTimes[number] as number]));
	}

	/** Returns the names of the members with that status. */
	withStatus(status: MemberStatus): readonly string[] {
		return this.#listNodeNumbers()
			.filter((number) => this.#statusAt(number) === status)
			.map((number) => this.#getNodeName(number));
	}

	/** Replaces this table's content with that of another table that shares its directory. Used in simulations. */
	adopt(other: MemberTable): void {
		for (const number of other.#listNodeNumbers()) this.#directory.retain(number);
		for (const number of this.#listNodeNumbers()) this.#directory.release(number);

		this.#announcements = other.#announcements.slice();
		this.#statuses = other.#statuses.slice();
		this.#statusTimes = other.#statusTimes.slice();
		this.#goneSinceMs.clear();
		for (const [number, sinceMs] of other.#goneSinceMs) this.#goneSinceMs.set(number, sinceMs);
	}

	/** Applies the intent and returns whether it is new and must be rebroadcast. */
	joinIntent({ LTime, Node }: JoinIntent): boolean {
		this.#lamport.witness(LTime);
		const number = this.#getNodeNumber(Node);
		if (number === undefined) return this.#rememberIntent(Node, "join", LTime);

		if (LTime <= (this.#statusTimes[number] as number)) return false;
		this.#statusTimes[number] = LTime;
		if (this.#statusAt(number) === "leaving") this.#setStatus(number, "alive");
		return true;
	}

	/**
	 * Applies the intent and returns whether it is new and must be rebroadcast. `isSelfLeaving` says whether the local
	 * node is leaving. If it is not, an intent that claims otherwise is refuted.
	 */
	leaveIntent({ LTime, Node, Prune }: LeaveIntent, isSelfLeaving: boolean): boolean {
		this.#lamport.witness(LTime);
		const number = this.#getNodeNumber(Node);
		if (number === undefined) return this.#rememberIntent(Node, "leave", LTime);

		// Ignore outdated intents, except for one that prunes a member that has left. Each push/pull advances such a
		// member's status time, so even a new prune intent can look outdated.
		const prunesDepartedMember = Prune && this.#statusAt(number) === "left";
		if (LTime <= (this.#statusTimes[number] as number) && !prunesDepartedMember) return false;
		if (Node === this.#self && !isSelfLeaving) {
			this.#refuteLeave();
			return false;
		}

		this.#statusTimes[number] = LTime;
		const status = this.#statusAt(number);
		if (status === "alive") this.#setStatus(number, "leaving");
		else if (status === "failed") {
			this.#setStatus(number, "left");
			this.#emit({ kind: "leave", member: this.#member(number) });
		}

		if (Prune) this.#prune(number);
		return true;
	}

	onJoin(announcement: Announcement): void {
		const { name } = announcement;
		const existingNumber = this.#getNodeNumber(name);
		const number = existingNumber ?? this.#directory.acquire(name);

		if (existingNumber === undefined) {
			const intent = this.#intents.get(name);
			this.#intents.delete(name);
			makeRoom(this.#announcements, number);
			this.#statuses = withRoom(this.#statuses, number);
			this.#statusTimes = withRoom(this.#statusTimes, number);
			this.#statusTimes[number] = intent?.time ?? 0;
			this.#setStatus(number, intent?.kind === "leave" ? "leaving" : "alive");
		} else this.#setStatus(number, "alive");

		this.#announcements[number] = announcement;
		this.#goneSinceMs.delete(number);
		this.#emit({ kind: "join", member: this.#member(number) });
	}

	/**
	 * Marks a member as left or failed. `isVoluntary` means that the member itself announced its departure to the
	 * membership layer, so it counts as left even if its leave intent never arrived.
	 */
	onLeave(name: string, isVoluntary = false): void {
		const number = this.#getNodeNumber(name);
		if (number === undefined) return;
		const status = this.#statusAt(number);
		if (status !== "alive" && status !== "leaving") return;

		const isLeave = status === "leaving" || isVoluntary;
		this.#setStatus(number, isLeave ? "left" : "failed");
		this.#goneSinceMs.set(number, this.#clock.monotonicMs());
		this.#emit({ kind: isLeave ? "leave" : "failed", member: this.#member(number) });
	}

	onUpdate(announcement: Announcement): void {
		const number = this.#getNodeNumber(announcement.name);
		if (number === undefined) return;
		this.#announcements[number] = announcement;
		this.#emit({ kind: "update", member: this.#member(number) });
	}

	/** Removes expired intents, and members that left or failed longer ago than their timeout. */
	reap(): void {
		const nowMs = this.#clock.monotonicMs();
		for (const [number, goneSinceMs] of [...this.#goneSinceMs]) {
			const { status, tags } = this.#member(number);
			const retentionMs = status === "left" ? this.#settings.tombstoneTimeoutMs : this.#reconnectTimeoutMs(tags);
			if (nowMs - goneSinceMs > retentionMs) this.#erase(number);
		}

		for (const [name, intent] of this.#intents)
			if (nowMs - intent.receivedMs > this.#settings.recentIntentTimeoutMs) this.#intents.delete(name);
	}

	/** Returns how long a failed member is kept. Consul's members can announce their own timeout in the `rc_tm` tag. */
	#reconnectTimeoutMs(tags: ReadonlyMap<string, string>): number {
		return tryParseDurationMs(tags.get("rc_tm") ?? "") ?? this.#settings.reconnectTimeoutMs;
	}

	/**
	 * Removes a member without waiting for its timeout. A member that is still leaving is removed only once its leave has
	 * had time to spread, and only if it has not rejoined by then.
	 */
	#prune(number: number): void {
		const { broadcastTimeoutMs, leavePropagateDelayMs } = this.#settings;
		if (this.#statusAt(number) !== "leaving") {
			this.#erase(number);
			return;
		}

		const name = this.#getNodeName(number);
		this.#clock.after(broadcastTimeoutMs + leavePropagateDelayMs, () => {
			const currentNumber = this.#getNodeNumber(name);
			if (currentNumber !== undefined && this.#statusAt(currentNumber) !== "alive") this.#erase(currentNumber);
		});
	}

	#erase(number: number): void {
		const member = this.#member(number);
		this.#statuses[number] = 0;
		this.#announcements[number] = undefined;
		this.#goneSinceMs.delete(number);
		this.#directory.release(number);
		this.#emit({ kind: "reap", member });
	}

	#member(number: number): Member {
		const { name, address, meta, versions } = this.#announcements[number] as Announcement;
		return {
			name,
			address,
			tags: decodeTagsCached(meta),
			status: this.#statusAt(number),
			statusTime: this.#statusTimes[number] as number,
			versions,
			goneSinceMs: this.#goneSinceMs.get(number),
		};
	}

	/** Returns a member's node number, or undefined if the node is not in this table. */
	#getNodeNumber(name: string): number | undefined {
		const number = this.#directory.getNodeNumber(name);
		return number === undefined || (this.#statuses[number] ?? 0) === 0 ? undefined : number;
	}

	#listNodeNumbers(): readonly number[] {
		const numbers: number[] = [];
		for (let number = 0; number < this.#statuses.length; number++)
			if (this.#statuses[number] !== 0) numbers.push(number);
		return numbers;
	}

	#getNodeName(number: number): string {
		return (this.#announcements[number] as Announcement).name;
	}

	#statusAt(number: number): MemberStatus {
		return statuses[this.#statuses[number] as number] as MemberStatus;
	}

	#setStatus(number: number, status: MemberStatus): void {
		this.#statuses[number] = statuses.indexOf(status);
	}

	/**
	 * Stores an intent about an unknown node. Returns false if it is not newer than the stored one, or if there is no
	 * room.
	 */
	#rememberIntent(name: string, kind: Intent["kind"], time: number): boolean {
		const stored = this.#intents.get(name);
		if (stored !== undefined && time <= stored.time) return false;
		if (stored === undefined && this.#intents.size >= intentsMax) return false;
		this.#intents.set(name, { kind, time, receivedMs: this.#clock.monotonicMs() });
		return true;
	}
}

/** Caches decoded tags by their encoded form, so that members that share an announcement decode it only once. */
const tagsByMeta = new WeakMap<Uint8Array, ReadonlyMap<string, string>>();

function decodeTagsCached(meta: Uint8Array): ReadonlyMap<string, string> {
	const cached = tagsByMeta.get(meta);
	if (cached !== undefined) return cached;

	const tags = decodeTags(meta);
	tagsByMeta.set(meta, tags);
	return tags;
}
