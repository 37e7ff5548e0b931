import { sameBytes } from "../../../lib/collections/bytes.ts";
import type { Address, Clock, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { encode } from "../../../lib/msgpack/index.ts";
import {
	type Alive,
	alive,
	type Dead,
	dead,
	messageType,
	type NodeState,
	type Suspect,
	suspect,
} from "../wire/messages.ts";
import type { Awareness } from "./awareness.ts";
import { BroadcastQueue } from "./broadcast-queue.ts";
import type { RemoteNode, SwimDelegate } from "./delegate.ts";
import { retransmitLimit, suspicionMinMs } from "./formulas.ts";
import type { NodeDirectory } from "./node-directory.ts";
import { type MutableNode, NodeList } from "./node-list.ts";
import { addressBytes, aliveMessage, hostFromBytes, isGone, type PoolNode, statusFromWire } from "./pool-node.ts";
import type { SwimSettings } from "./settings.ts";
import { Suspicion } from "./suspicion.ts";

/** Maximum number of queued membership broadcasts. */
const broadcastsMax = 65_536;
/** Maximum number of known nodes. Additional nodes are ignored. */
const nodesMax = 100_000;
const nameSizeMax = 255;
const metaSizeBytesMax = 512;

/**
 * The pool's members, and the SWIM rules for alive, suspect and dead messages. Every change is broadcast and reported
 * to the delegate.
 *
 * Each message carries the incarnation of the node that it is about: a counter that only that node raises. Messages
 * with an old incarnation are ignored, so a node can refute a claim that it is suspect or dead by announcing a higher
 * one.
 */
export class Members {
	readonly list: NodeList;
	readonly broadcasts: BroadcastQueue;
	readonly #name: string;
	readonly #settings: SwimSettings;
	readonly #clock: Clock;
	readonly #awareness: Awareness;
	readonly #delegate: SwimDelegate;
	readonly #logger: Logger;
	readonly #suspicions = new Map<string, Suspicion>();
	#incarnation = 0;
	#leaving = false;
	#refutations = 0;

	constructor(deps: {
		readonly name: string;
		readonly directory: NodeDirectory;
		readonly settings: SwimSettings;
		readonly clock: Clock;
		readonly random: Random;
		readonly awareness: Awareness;
		readonly delegate: SwimDelegate;
		readonly logger: Logger;
		readonly onBroadcast: () => void;
	}) {
		this.#name = deps.name;
		this.#settings = deps.settings;
		this.#clock = deps.clock;
		this.#awareness = deps.awareness;
		this.#delegate = deps.delegate;
		this.#logger = deps.logger;

		this.list = new NodeList(deps.random, deps.directory);
		this.broadcasts = new BroadcastQueue({
			transmitLimit: () => retransmitLimit(this.#settings.retransmitMult, this.list.size),
			countMax: broadcastsMax,
			onPush: deps.onBroadcast,
		});
	}

	/** Number of times that we refuted another member's message about us. */
	get refutations(): number {
		return this.#refutations;
	}

	get self(): PoolNode | undefined {
		return this.list.get(this.#name);
	}

	/** Returns whether the pool has other members. */
	hasOthers(): boolean {
		for (const node of this.list.all()) if (node.name !== this.#name && !isGone(node)) return true;
		return false;
	}

	/** Adds ourselves to the members, or announces our changed address or metadata. */
	announceSelf(address: Address, versions: Uint8Array): void {
		this.#incarnation++;
		const message: Alive = {
			Incarnation: this.#incarnation,
			Node: this.#name,
			Addr: addressBytes(address.host),
			Port: address.port,
			Meta: this.#delegate.meta(),
			Vsn: versions,
		};
		this.alive(message, { isLocal: true });
	}

	/** Announces that we are leaving. Resolves when the message has been sent often enough. */
	announceLeave(): Promise<void> {
		this.#leaving = true;
		const self = this.self;
		if (self === undefined) return Promise.resolve();
		return new Promise((resolve) => {
			this.#applyDead({ Incarnation: self.incarnation, Node: self.name, From: self.name }, resolve);
		});
	}

	/** Cancels all timers. */
	close(): void {
		for (const suspicion of this.#suspicions.values()) suspicion.cancel();
		this.#suspicions.clear();
	}

	/**
	 * Applies an alive message. `isLocal` means that we created the message about ourselves, rather than receiving it
	 * from another member.
	 */
	alive(message: Alive, { isLocal } = { isLocal: false }): void {
		if (this.#leaving && message.Node === this.#name) return;
		if (this.#isStale(message.Node, message)) return;

		const announced = toRemoteNode(message, "alive");
		if (announced === undefined || !areValidVersions(announced.versions)) return;

		const rejection = isLocal ? undefined : this.#delegate.findNodeRejection?.(announced);
		if (rejection !== undefined) {
			this.#logger.warn(`ignoring an alive message for '${announced.name}': ${rejection}`);
			return;
		}

		const node = this.list.get(message.Node) ?? this.#add(announced);
		if (node === undefined) return;

		const { announcement: before } = node;
		const hasMoved = !sameAddress(before.address, announced.address);
		if (hasMoved && !this.#mayChangeAddress(node)) {
			this.#logger.error(
				`conflicting address for ${node.name}: mine ${formatAddress(before.address)}, theirs ${formatAddress(announced.address)}`,
			);
			this.#delegate.onConflict(node, announced);
			return;
		}

		// Ignore outdated messages. One with the current incarnation still matters if it is about us, because we may have
		// to refute it, or if the node has taken over the name at a new address.
		const isSelf = node.name === this.#name;
		if (message.Incarnation < node.incarnation && isSelf) return;
		if (message.Incarnation <= node.incarnation && !isSelf && !hasMoved) return;
		this.#endSuspicion(node.name);

		// Another member is spreading a message about us. Refute it, unless it only repeats our own announcement.
		if (isSelf && !isLocal) {
			if (!repeatsAnnouncement(node, announced, message.Incarnation)) this.#refute(node, message.Incarnation);
			return;
		}

		this.#broadcast(node.name, encode(alive, message, messageType.alive));
		const wasGone = isGone(node);
		node.setIncarnation(message.Incarnation);
		node.setAnnouncement(this.list.announcement(announced));
		this.#setStatus(node, "alive");

		if (wasGone) this.#delegate.onJoin(node);
		else if (!sameBytes(before.meta, announced.meta)) this.#delegate.onUpdate(node);
	}

	/**
	 * Applies a suspect message: starts a suspicion, confirms a running one, or refutes the message if it is about us.
	 */
	suspect(message: Suspect): void {
		const node = this.list.get(message.Node);
		if (node === undefined || message.Incarnation < node.incarnation) return;

		const running = this.#suspicions.get(node.name);
		if (running !== undefined) {
			if (running.confirm(message.From)) this.#broadcast(node.name, encode(suspect, message, messageType.suspect));
			return;
		}

		if (node.status !== "alive") return;
		if (node.name === this.#name) {
			this.#logger.warn(`refuting a suspect message (from: ${message.From})`);
			this.#refute(node, message.Incarnation);
			return;
		}

		this.#broadcast(node.name, encode(suspect, message, messageType.suspect));
		node.setIncarnation(message.Incarnation);
		this.#setStatus(node, "suspect");
		this.#suspicions.set(node.name, this.#startSuspicion(node, message.From));
	}

	dead(message: Dead): void {
		this.#applyDead(message, undefined);
	}

	/**
	 * Merges another member's node states. Nodes that it considers dead or suspect only become suspect here, so that they
	 * have time to refute the claim.
	 */
	merge(states: readonly NodeState[]): void {
		for (const state of states) {
			const { Name: Node, Incarnation } = state;
			const status = statusFromWire(state.State);
			if (status === "alive") {
				if (!this.#isStale(Node, state)) this.alive({ ...state, Node });
			} else if (status === "left") this.dead({ Incarnation, Node, From: Node });
			else if (status !== undefined) this.suspect({ Incarnation, Node, From: this.#name });
		}
	}

	/**
	 * Returns why the protocol versions of the members in a push/pull (an exchange of full member lists) are incompatible
	 * with those of our members, or undefined if they are compatible.
	 */
	findProtocolConflict(states: readonly NodeState[]): string | undefined {
		const versions: Uint8Array[] = [];
		// Nearly all members have the same versions, so skipping entries that equal the previous one removes most
		// duplicates.
		const add = (next: Uint8Array) => {
			const last = versions.at(-1);
			if (last === undefined || !sameBytes(last, next)) versions.push(next);
		};

		for (const { State, Vsn } of states) if (statusFromWire(State) === "alive") add(Vsn ?? new Uint8Array());
		for (const node of this.list.all()) if (node.status === "alive") add(node.announcement.versions);
		return findVersionConflict(versions);
	}

	/**
	 * Returns whether the entry contains nothing new about another node: its incarnation is not newer and its address is
	 * the same. This is true of most entries in a push/pull, so they are skipped early.
	 */
	#isStale(name: string, { Incarnation, Addr, Port }: Pick<Alive, "Incarnation" | "Addr" | "Port">): boolean {
		const node = this.list.get(name);
		if (node === undefined || name === this.#name || Incarnation > node.incarnation) return false;
		const { hostBytes, address } = node.announcement;
		return Port === address.port && Addr !== null && sameBytes(Addr, hostBytes);
	}

	#add(announced: RemoteNode): MutableNode | undefined {
		if (this.list.size >= nodesMax) return undefined;
		return this.list.add(announced, this.#clock.monotonicMs());
	}

	/**
	 * Returns whether a node at another address may take over this node's name: the node must have left, or have been
	 * dead for longer than `deadNodeReclaimMs`.
	 */
	#mayChangeAddress(node: PoolNode): boolean {
		if (node.status === "left") return true;
		const reclaimMs = this.#settings.deadNodeReclaimMs;
		const goneForMs = this.#clock.monotonicMs() - (node.goneSinceMs ?? 0);
		return node.status === "dead" && reclaimMs > 0 && goneForMs > reclaimMs;
	}

	#applyDead(message: Dead, onSent: (() => void) | undefined): void {
		const node = this.list.get(message.Node);
		if (node === undefined || message.Incarnation < node.incarnation || isGone(node)) {
			onSent?.();
			return;
		}

		this.#endSuspicion(node.name);
		if (node.name === this.#name && !this.#leaving) {
			this.#logger.warn(`refuting a dead message (from: ${message.From})`);
			this.#refute(node, message.Incarnation);
			return;
		}

		this.#broadcast(node.name, encode(dead, message, messageType.dead), onSent);
		node.setIncarnation(message.Incarnation);
		// A node that declares itself dead is leaving gracefully.
		this.#setStatus(node, message.From === message.Node ? "left" : "dead");
		this.#delegate.onLeave(node);
	}

	/**
	 * Refutes a claim about us by announcing a higher incarnation. Only the node itself may raise its incarnation, and a
	 * higher one overrides the other members' messages (SWIM §4.2). Being accused suggests that we are slow, so it also
	 * worsens our health score.
	 */
	#refute(self: MutableNode, accusedIncarnation: number): void {
		this.#incarnation = Math.max(this.#incarnation, accusedIncarnation) + 1;
		self.setIncarnation(this.#incarnation);
		this.#refutations++;
		this.#awareness.apply(1);
		this.#broadcast(self.name, encode(alive, aliveMessage(self), messageType.alive));
	}

	#startSuspicion(node: PoolNode, from: string): Suspicion {
		const { suspicionMult, suspicionMaxTimeoutMult, probeIntervalMs } = this.#settings;
		const count = this.list.size;
		const minMs = suspicionMinMs(suspicionMult, count, probeIntervalMs);

		// Only members other than the suspect and us can confirm. If there are too few, expect no confirmations.
		const possibleConfirmations = count - 2;
		const desiredConfirmations = suspicionMult - 2;
		const expectedConfirmations = possibleConfirmations < desiredConfirmations ? 0 : desiredConfirmations;
		const { incarnation } = node;

		return new Suspicion({
			clock: this.#clock,
			from,
			expectedConfirmations,
			minMs,
			maxMs: suspicionMaxTimeoutMult * minMs,
			onTimeout: () => {
				this.#logger.info(`marking ${node.name} as failed, suspect timeout reached`);
				this.dead({ Incarnation: incarnation, Node: node.name, From: this.#name });
			},
		});
	}

	#endSuspicion(name: string): void {
		this.#suspicions.get(name)?.cancel();
		this.#suspicions.delete(name);
	}

	#setStatus(node: MutableNode, status: PoolNode["status"]): void {
		node.setStatus(status, this.#clock.monotonicMs());
	}

	#broadcast(name: string, message: Uint8Array, onFinished?: () => void): void {
		this.broadcasts.push(message, { name, onFinished });
	}
}

/** Returns whether an alive message has the incarnation, metadata and versions that the node already has. */
function repeatsAnnouncement(node: MutableNode, announced: RemoteNode, incarnation: number): boolean {
	const { meta, versions } = node.announcement;
	return incarnation === node.incarnation && sameBytes(announced.meta, meta) && sameBytes(announced.versions, versions);
}

/** Returns the node that a message describes, or undefined if a field is invalid. */
function toRemoteNode(message: Alive, status: PoolNode["status"]): RemoteNode | undefined {
	const { Addr: hostBytes } = message;
	const host = hostFromBytes(hostBytes);
	const meta = message.Meta ?? new Uint8Array();
	const hasValidName = message.Node !== "" && message.Node.length <= nameSizeMax;
	if (hostBytes === null || host === undefined || !hasValidName || meta.length > metaSizeBytesMax) return undefined;

	const address = { host, port: message.Port };
	return { name: message.Node, address, hostBytes, meta, versions: message.Vsn ?? new Uint8Array(), status };
}

/** Returns the nodes of a push/pull, skipping those with invalid fields. */
export function toRemoteNodes(states: readonly NodeState[]): readonly RemoteNode[] {
	return states.flatMap(
		(state) => toRemoteNode({ ...state, Node: state.Name }, statusFromWire(state.State) ?? "dead") ?? [],
	);
}

function areValidVersions(versions: Uint8Array): boolean {
	const [min = 0, max = 0] = versions;
	return versions.length === 6 && min !== 0 && max !== 0 && min <= max;
}

/**
 * Returns why the members' versions are incompatible, or undefined if they are compatible. Each entry has the lowest,
 * highest and current version of memberlist's protocol (from byte 0) and of the delegate's (from byte 3). For both
 * protocols, every member's current version must be in the range that all members support.
 */
function findVersionConflict(versions: readonly Uint8Array[]): string | undefined {
	for (const offset of [0, 3]) {
		let lowest = 0;
		let highest = 255;
		for (const [min = 0, max = 0] of versions.map((bytes) => bytes.subarray(offset))) {
			lowest = Math.max(lowest, min);
			highest = Math.min(highest, max);
		}

		for (const bytes of versions) {
			const current = bytes[offset + 2] ?? 0;
			if (current < lowest || current > highest)
				return `a member speaks protocol version ${current}, but the range that all members support is ${lowest} to ${highest}`;
		}
	}
	return undefined;
}

function sameAddress(a: Address, b: Address): boolean {
	return a.host === b.host && a.port === b.port;
}

function formatAddress({ host, port }: Address): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
