import { tryParseDurationMs } from "../../../lib/duration.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { type Announcement, makeRoom, type NodeDirectory, withRoom } from "../swim/node-directory.ts";
import { decodeTags, type JoinIntent, type LeaveIntent } from "../wire/serf-messages.ts";
import type { LamportClock } from "./lamport-clock.ts";
import type { Member, MemberStatus, SerfEvent } from "./member.ts";
import type { SerfSettings } from "./settings.ts";

interface Intent {
	readonly kind: "join" | "leave";
	readonly time: number;
	readonly receivedMs: number;
}

/** Maximum number of remembered intents about unknown nodes. */
const intentsMax = 16_384;

/** Maps the numbers stored in `#statuses` to statuses. 0 means that the node is not in the table. */
const statuses: readonly (MemberStatus | undefined)[] = [undefined, "alive", "leaving", "left", "failed"];

/**
 * The members and their status, computed from memberlist's notifications and the members' own intents. The table stores
 * them in columns indexed by node number, at about 17 bytes per member. `Member` objects are created on demand and are
 * immutable.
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
		const number = this.#numberOf(name);
		return number === undefined ? undefined : this.#member(number);
	}

	statusOf(name: string): MemberStatus | undefined {
		return statuses[this.#statuses[this.#directory.numberOf(name) ?? -1] ?? 0];
	}

	all(): readonly Member[] {
		return this.#numbers().map((number) => this.#member(number));
	}

	count(status: MemberStatus): number {
		const wanted = statuses.indexOf(status);
		let count = 0;
		for (const stored of this.#statuses) if (stored === wanted) count++;
		return count;
	}

	/**
	 * Returns the Lamport time of each member's status, by name, for a push/pull. Members that are leaving are omitted,
	 * because the receiver would mistake their time for a join, ignore the leave intent with the same time, and report
	 * them as failed.
	 */
	statusTimes(): ReadonlyMap<string, number> {
		const settled = this.#numbers().filter((number) => this.#statusAt(number) !== "leaving");
		return new Map(settled.map((number) => [this.#nameOf(number), this.#statusTimes[number] as number]));
	}

	/** Returns the names of the members with that status. */
	withStatus(status: MemberStatus): readonly string[] {
		return this.#numbers()
			.filter((number) => this.#statusAt(number) === status)
			.map((number) => this.#nameOf(number));
	}

	/** Replaces the table's content with the other table's, like `NodeList.adopt`. */
	adopt(other: MemberTable): void {
		for (const number of other.#numbers()) this.#directory.retain(number);
		for (const number of this.#numbers()) this.#directory.release(number);

		this.#announcements = other.#announcements.slice();
		this.#statuses = other.#statuses.slice();
		this.#statusTimes = other.#statusTimes.slice();
		this.#goneSinceMs.clear();
		for (const [number, sinceMs] of other.#goneSinceMs) this.#goneSinceMs.set(number, sinceMs);
	}

	/** Applies the intent and returns whether it is new and must be rebroadcast. */
	joinIntent({ LTime, Node }: JoinIntent): boolean {
		this.#lamport.witness(LTime);
		const number = this.#numberOf(Node);
		if (number === undefined) return this.#rememberIntent(Node, "join", LTime);

		if (LTime <= (this.#statusTimes[number] as number)) return false;
		this.#statusTimes[number] = LTime;
		if (this.#statusAt(number) === "leaving") this.#setStatus(number, "alive");
		return true;
	}

	/**
	 * Applies the intent and returns whether it is new and must be rebroadcast. `isLeaving` means that this node really
	 * is leaving, so an intent about it is not refuted.
	 */
	leaveIntent({ LTime, Node, Prune }: LeaveIntent, isLeaving: boolean): boolean {
		this.#lamport.witness(LTime);
		const number = this.#numberOf(Node);
		if (number === undefined) return this.#rememberIntent(Node, "leave", LTime);

		// Each push/pull advances the status time of a member that has left, so that time can overtake the intent to prune
		// it.
		const prunesDepartedMember = Prune && this.#statusAt(number) === "left";
		if (LTime <= (this.#statusTimes[number] as number) && !prunesDepartedMember) return false;
		if (Node === this.#self && !isLeaving) {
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
		const known = this.#numberOf(name);
		const number = known ?? this.#directory.take(name);

		if (known === undefined) {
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
	 * Marks a member as left or failed. `isVoluntary` means that the member sent the dead message itself, so it has left
	 * even if its intent never arrived.
	 */
	onLeave(name: string, isVoluntary = false): void {
		const number = this.#numberOf(name);
		if (number === undefined) return;
		const status = this.#statusAt(number);
		if (status !== "alive" && status !== "leaving") return;

		const isLeave = status === "leaving" || isVoluntary;
		this.#setStatus(number, isLeave ? "left" : "failed");
		this.#goneSinceMs.set(number, this.#clock.monotonicMs());
		this.#emit({ kind: isLeave ? "leave" : "failed", member: this.#member(number) });
	}

	onUpdate(announcement: Announcement): void {
		const number = this.#numberOf(announcement.name);
		if (number === undefined) return;
		this.#announcements[number] = announcement;
		this.#emit({ kind: "update", member: this.#member(number) });
	}

	/** Removes expired intents, and members that left or failed longer ago than their timeout. */
	reap(): void {
		const nowMs = this.#clock.monotonicMs();
		for (const [number, goneSinceMs] of [...this.#goneSinceMs]) {
			const { status, tags } = this.#member(number);
			const retentionMs =
				status === "left"
					? this.#settings.tombstoneTimeoutMs
					: // Consul's members announce their own reconnect timeout in the `rc_tm` tag.
						(tryParseDurationMs(tags.get("rc_tm") ?? "") ?? this.#settings.reconnectTimeoutMs);
			if (nowMs - goneSinceMs > retentionMs) this.#erase(number);
		}

		for (const [name, intent] of this.#intents)
			if (nowMs - intent.receivedMs > this.#settings.recentIntentTimeoutMs) this.#intents.delete(name);
	}

	#prune(number: number): void {
		const { broadcastTimeoutMs, leavePropagateDelayMs } = this.#settings;
		if (this.#statusAt(number) !== "leaving") {
			this.#erase(number);
			return;
		}

		const name = this.#nameOf(number);
		this.#clock.after(broadcastTimeoutMs + leavePropagateDelayMs, () => {
			const currentNumber = this.#numberOf(name);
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

	/** Returns undefined for a node that is not a member in this table. */
	#numberOf(name: string): number | undefined {
		const number = this.#directory.numberOf(name);
		return number === undefined || (this.#statuses[number] ?? 0) === 0 ? undefined : number;
	}

	#numbers(): readonly number[] {
		const numbers: number[] = [];
		for (let number = 0; number < this.#statuses.length; number++)
			if (this.#statuses[number] !== 0) numbers.push(number);
		return numbers;
	}

	#nameOf(number: number): string {
		return (this.#announcements[number] as Announcement).name;
	}

	#statusAt(number: number): MemberStatus {
		return statuses[this.#statuses[number] as number] as MemberStatus;
	}

	#setStatus(number: number, status: MemberStatus): void {
		this.#statuses[number] = statuses.indexOf(status);
	}

	#rememberIntent(name: string, kind: Intent["kind"], time: number): boolean {
		const known = this.#intents.get(name);
		if (known !== undefined && time <= known.time) return false;
		if (known === undefined && this.#intents.size >= intentsMax) return false;
		this.#intents.set(name, { kind, time, receivedMs: this.#clock.monotonicMs() });
		return true;
	}
}

/** Caches decoded tags by their encoded form, so that members that share an announcement decode it only once. */
const tagsByMeta = new WeakMap<Uint8Array, ReadonlyMap<string, string>>();

function decodeTagsCached(meta: Uint8Array): ReadonlyMap<string, string> {
	const known = tagsByMeta.get(meta);
	if (known !== undefined) return known;
	const tags = decodeTags(meta);
	tagsByMeta.set(meta, tags);
	return tags;
}
