import { silentLogger } from "../../lib/log/index.ts";
import {
	type Member,
	Serf,
	type SerfEvent,
	type SerfSettings,
	type SwimSettings,
	serfSettings,
} from "../gossip/index.ts";
import { NodeDirectory } from "../gossip/swim/node-directory.ts";
import { addressBytes, type PoolNode, toNodeState } from "../gossip/swim/pool-node.ts";
import type { Simulation } from "./simulation.ts";

export interface GossipPoolOptions {
	readonly simulation: Simulation;
	readonly nodeCount: number;
	readonly swim: SwimSettings;
	readonly serf?: SerfSettings;
	/** Delay between booting one member and the next. */
	readonly bootIntervalMs?: number;
}

/** A member of the simulated pool, across all its restarts. */
export interface PoolMember {
	readonly name: string;
	readonly address: string;
	readonly serf: Serf;
	readonly state: "running" | "crashed" | "left";
	readonly paused: boolean;
	/** Time of the last boot. */
	readonly bootedMs: number;
	/** Number of times the member has received each event since its last boot, keyed by payload. */
	readonly receivedEvents: ReadonlyMap<string, number>;
}

type MutableMember = { -readonly [Field in keyof PoolMember]: PoolMember[Field] } & {
	readonly receivedEvents: Map<string, number>;
};

/** Records that one member (`by`) declared another (`accused`) failed. */
export interface Accusation {
	readonly atMs: number;
	readonly by: string;
	readonly accused: string;
	/**
	 * Whether this is a false positive: the accused member was running, was not paused, and had booted so long ago that
	 * no suspicion from an earlier crash could remain.
	 */
	readonly isFalse: boolean;
}

const gossipPort = 7946;
/** Time after a restart during which members that saw the crash may still declare the member failed. */
const suspicionMsMax = 30_000;

/** Boots, crashes, pauses and observes the members of a simulated gossip pool. */
export class GossipPool {
	readonly accusations: Accusation[] = [];
	readonly #options: GossipPoolOptions;
	readonly #members: MutableMember[] = [];
	readonly #indexes = new Map<string, number>();
	/** The table of node names and announcements. All members share it to save memory in large pools. */
	readonly #directory = new NodeDirectory();
	/** Called with every event of every member. */
	onEvent: (member: PoolMember, event: SerfEvent) => void = () => undefined;

	constructor(options: GossipPoolOptions) {
		this.#options = options;
	}

	get members(): readonly PoolMember[] {
		return this.#members;
	}

	running(): readonly PoolMember[] {
		return this.#members.filter(({ state }) => state === "running");
	}

	/** Boots all members and joins each of them to the first one. */
	async bootAll(): Promise<void> {
		const { simulation, nodeCount, bootIntervalMs = 10 } = this.#options;
		for (let index = 0; index < nodeCount; index++) {
			await this.boot(index);
			if (index > 0) void this.join(index, 0);
			await simulation.run(bootIntervalMs);
		}
	}

	/**
	 * Boots all members as if they had formed a pool long ago: each knows all the others, and no broadcasts are pending.
	 * The first member is given the states of all others, as if by a push/pull, and they then copy its member list.
	 * Joining them one by one would take n² messages, because every member would be announced to every other.
	 */
	async bootSettled(): Promise<void> {
		const { nodeCount } = this.#options;
		await this.boot(0);
		const first = this.#getMember(0).serf;

		// The members' states differ only in name and address.
		const state = toNodeState(first.swim.members.self as PoolNode);
		const others = Array.from({ length: nodeCount - 1 }, (_, offset) => offset + 1);
		first.swim.members.merge(
			others.map((index) => ({ ...state, Name: memberName(index), Addr: addressBytes(memberAddress(index)) })),
		);

		for (const index of others) this.#create(index).serf.adopt(first);

		// Treat the members as booted long ago, so that none can be under suspicion because of an earlier crash.
		for (const member of this.#members) member.bootedMs = Number.NEGATIVE_INFINITY;

		for (const { serf } of this.#members) {
			// Start the member only after it knows the pool's size, because push/pulls are less frequent in large pools.
			if (serf !== first) await serf.start();
			// Discard the broadcasts that announce the members.
			const { broadcasts } = serf.swim.members;
			while (broadcasts.size > 0) broadcasts.take(Number.POSITIVE_INFINITY, 0);
		}
	}

	/** Boots or reboots a member without joining it to the pool. */
	async boot(index: number): Promise<void> {
		await this.#create(index).serf.start();
	}

	/** Creates a member without starting it. */
	#create(index: number): MutableMember {
		const { simulation, swim, serf: settings = serfSettings } = this.#options;
		const address = memberAddress(index);
		const name = memberName(index);
		const { clock, random, network } = simulation.boot(address);

		const serf = new Serf({
			swim: {
				name,
				directory: this.#directory,
				bind: { host: address, port: gossipPort },
				settings: swim,
				framing: { random, label: "", keyring: undefined, verifyIncoming: true, verifyOutgoing: true, compress: false },
				clock,
				random,
				network,
				logger: silentLogger,
			},
			settings,
			protocol: 5,
			tags: new Map(),
			matches: (expression, text) => new RegExp(expression).test(text),
			onEvent: (event) => this.#onEvent(member, event),
		});

		const member: MutableMember = {
			name,
			address,
			serf,
			state: "running",
			paused: false,
			bootedMs: simulation.clock.monotonicMs(),
			receivedEvents: new Map(),
		};

		this.#members[index] = member;
		this.#indexes.set(name, index);
		return member;
	}

	/** Returns the total number and size of the datagrams that the members have sent since their last boot. */
	sent(): { readonly packets: number; readonly bytes: number } {
		let packets = 0;
		let bytes = 0;
		for (const { address } of this.#members) {
			const sent = this.#options.simulation.sent(address);
			packets += sent.packetCount;
			bytes += sent.packetBytes;
		}

		return { packets, bytes };
	}

	/** Joins the member at `index` to the member at `to`. Resolves with whether the join succeeded. */
	async join(index: number, to: number): Promise<boolean> {
		const target = { host: memberAddress(to), port: gossipPort };
		return this.#getMember(index)
			.serf.join([target], { ignoreOld: false })
			.then(
				() => true,
				() => false,
			);
	}

	crash(index: number): void {
		this.#getMember(index).state = "crashed";
		this.#options.simulation.crash(memberAddress(index));
	}

	pause(index: number): void {
		this.#getMember(index).paused = true;
		this.#options.simulation.pause(memberAddress(index));
	}

	resume(index: number): void {
		this.#getMember(index).paused = false;
		this.#options.simulation.resume(memberAddress(index));
	}

	/**
	 * Holds back the member's messages while its timers keep running. It is marked as paused, so declaring it failed does
	 * not count as a false positive.
	 */
	jam(index: number): void {
		this.#getMember(index).paused = true;
		this.#options.simulation.jam(memberAddress(index));
	}

	unjam(index: number): void {
		this.#getMember(index).paused = false;
		this.#options.simulation.unjam(memberAddress(index));
	}

	async leave(index: number): Promise<void> {
		const member = this.#getMember(index);
		member.state = "left";
		await member.serf.leave();
		await member.serf.close();
		this.#options.simulation.crash(memberAddress(index));
	}

	/** Returns whether all running members see each other as alive. */
	isConverged(): boolean {
		const running = this.running();
		return running.every(({ serf }) => running.every(({ name }) => serf.statusOf(name) === "alive"));
	}

	/** Counts, for each status, how many running members see the named member in that status. */
	countStatusViews(name: string): ReadonlyMap<Member["status"] | "unknown", number> {
		const views = new Map<Member["status"] | "unknown", number>();
		for (const { serf } of this.running()) {
			const status = serf.statusOf(name) ?? "unknown";
			views.set(status, (views.get(status) ?? 0) + 1);
		}
		return views;
	}

	#getMember(index: number): MutableMember {
		const member = this.#members[index];
		if (member === undefined) throw new Error(`node ${index} does not exist`);
		return member;
	}

	#onEvent(member: MutableMember, event: SerfEvent): void {
		const { simulation } = this.#options;
		const subject = "member" in event ? event.member.name : event.name;
		simulation.trace(`${member.name} ${event.kind} ${subject}`);

		if (event.kind === "user") {
			const key = new TextDecoder().decode(event.payload);
			member.receivedEvents.set(key, (member.receivedEvents.get(key) ?? 0) + 1);
		}

		if (event.kind === "failed") {
			const accused = this.#members[this.#indexes.get(subject) ?? -1];
			const atMs = simulation.clock.monotonicMs();
			const isFalse = accused?.state === "running" && !accused.paused && atMs - accused.bootedMs > suspicionMsMax;
			this.accusations.push({ atMs, by: member.name, accused: subject, isFalse });
		}

		this.onEvent(member, event);
	}
}

function memberName(index: number): string {
	return `node-${index}`;
}

function memberAddress(index: number): string {
	return `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`;
}
