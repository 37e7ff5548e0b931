import type { Address, Clock, DatagramSocket, Listener, Network, Random, Timer } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { decode } from "../../../lib/msgpack/index.ts";
import { isLoopbackIp } from "../../../lib/net/loopback.ts";
import { type Framing, overheadBytes } from "../wire/framing.ts";
import { ack, alive, dead, indirectPing, messageType, nack, ping, suspect } from "../wire/messages.ts";
import { decodePacket, encodePacket } from "../wire/packet.ts";
import { Awareness } from "./awareness.ts";
import type { SwimDelegate } from "./delegate.ts";
import { pushPullIntervalMs } from "./formulas.ts";
import { Members } from "./members.ts";
import { type Announcement, NodeDirectory } from "./node-directory.ts";
import { type PoolNode, supports } from "./pool-node.ts";
import { Prober } from "./prober.ts";
import type { SwimSettings } from "./settings.ts";
import { StreamExchange } from "./stream-exchange.ts";

/**
 * A compound message packs several messages into one packet. These are the size of its header, and its overhead for
 * each contained message.
 */
const compoundHeaderBytes = 2;
const compoundMessageBytes = 2;

export interface SwimOptions {
	readonly name: string;
	/** Can be shared with other members in this process, as in simulations. Defaults to a new directory. */
	readonly directory?: NodeDirectory;
	/** Address to listen on; port 0 selects a free port. */
	readonly bind: Address;
	/** IP address at which other members reach us (default: `bind`). Port 0 means the port that we listen on. */
	readonly advertise?: Address;
	/** The lowest, highest and current protocol version of memberlist, followed by the same three for Serf. */
	readonly versions: Uint8Array;
	readonly settings: SwimSettings;
	readonly framing: Framing;
	readonly clock: Clock;
	readonly random: Random;
	readonly network: Network;
	readonly logger: Logger;
}

/**
 * Membership by gossip (SWIM with Lifeguard), compatible with memberlist: finds the members, detects failures, and
 * spreads messages to every member. It is only active between `start` and `close`.
 */
export class Swim {
	readonly members: Members;
	readonly prober: Prober;
	readonly awareness: Awareness;
	readonly #options: SwimOptions;
	readonly #delegate: SwimDelegate;
	readonly #streams: StreamExchange;
	readonly #timers = new Map<string, Timer>();
	#socket: DatagramSocket | undefined;
	#listener: Listener | undefined;
	#advertise: Address;
	#closed = false;
	#latenessMaxMs = 0;
	/** When gossip was suspended because there was nothing to send. Undefined while gossip is running. */
	#suspendedAtMs: number | undefined;
	/** When probing was suspended because no other member is known. Undefined while probing is running. */
	#probesSuspendedAtMs: number | undefined;

	constructor(options: SwimOptions, delegate: SwimDelegate) {
		const { name, settings, clock, random, logger } = options;
		this.#options = options;
		this.#delegate = delegate;
		this.#advertise = options.advertise ?? options.bind;

		this.awareness = new Awareness(settings.awarenessMax);
		const { directory = new NodeDirectory() } = options;
		const { awareness } = this;
		const onBroadcast = () => {
			this.resumeGossip();
			this.#resumeProbes();
		};
		this.members = new Members({ name, directory, settings, clock, random, awareness, delegate, logger, onBroadcast });

		this.#streams = new StreamExchange({
			...options,
			members: this.members,
			delegate,
			buildAck: (message) => this.prober.buildAck(message),
		});

		this.prober = new Prober({
			name,
			settings,
			clock,
			members: this.members,
			awareness: this.awareness,
			delegate,
			logger,
			send: (to, messages, node) => this.#send(to, messages, node),
			pingByStream: (to, message, timeoutMs) => this.#streams.ping(to, message, timeoutMs),
			self: () => this.#advertise,
		});
	}

	/** The address at which other members reach us. */
	get address(): Address {
		return this.#advertise;
	}

	/**
	 * Returns the longest delay in starting a periodic task since the previous call, as a measure of how busy the process
	 * is.
	 */
	takeLatenessMaxMs(): number {
		const latenessMs = this.#latenessMaxMs;
		this.#latenessMaxMs = 0;
		return latenessMs;
	}

	/** Opens the sockets and starts the periodic tasks. Fails with `ADDRESS_IN_USE` or `ADDRESS_NOT_AVAILABLE`. */
	async start(): Promise<void> {
		const { bind, network, versions } = this.#options;
		this.#listener = await network.listen(bind, (connection) => void this.#streams.serve(connection));
		const bound = { host: bind.host, port: this.#listener.local.port };
		try {
			this.#socket = await network.bindDatagram(bound, (packet, from) => this.#receive(packet, from));
		} catch (error) {
			await this.#listener.close();
			throw error;
		}

		this.#advertise = { host: this.#advertise.host, port: this.#advertise.port || bound.port };
		this.members.announceSelf(this.#advertise, versions);

		this.#startProbes();
		this.#startGossip();
		this.#every(
			"push/pull",
			() => this.#pushPullIntervalMs(),
			() => void this.#pushPullWithRandomMember(),
		);
	}

	/**
	 * Exchanges the full state with the member at each address. Resolves with the number of successful exchanges. Fails
	 * with `JOIN_FAILED` if none succeeded.
	 */
	async join(addresses: readonly Address[]): Promise<number> {
		const failures: Error[] = [];
		let joined = 0;
		for (const address of addresses) {
			try {
				const isJoin = true;
				await this.#streams.pushPull(address, isJoin);
				joined++;
			} catch (error) {
				failures.push(new Error(`failed to join ${formatAddress(address)}: ${errorMessage(error)}`, { cause: error }));
			}
		}

		if (joined > 0 || addresses.length === 0) return joined;
		throw new DiscoError("JOIN_FAILED", failures.map(errorMessage).join("; "), {
			cause: new AggregateError(failures),
			retryable: true,
		});
	}

	/** Announces that we are leaving, and waits up to `timeoutMs` for the message to be sent often enough. */
	async leave(timeoutMs: number): Promise<void> {
		const hasOthers = this.members.hasOthers();
		const sent = this.members.announceLeave();
		if (!hasOthers) return;

		const timeout = new Promise<void>((resolve) => this.#options.clock.after(timeoutMs, resolve));
		await Promise.race([sent, timeout]);
	}

	/** Announces our changed metadata to the other members. */
	updateMeta(): void {
		this.members.announceSelf(this.#advertise, this.#options.versions);
	}

	/**
	 * Resumes suspended gossip; call it when the delegate has a new broadcast. The next round runs when it would have run
	 * without the suspension.
	 */
	resumeGossip(): void {
		if (this.#suspendedAtMs === undefined || this.#closed) return;
		const { clock, settings } = this.#options;
		const elapsedMs = clock.monotonicMs() - this.#suspendedAtMs;
		this.#suspendedAtMs = undefined;
		this.#startGossip(settings.gossipIntervalMs - (elapsedMs % settings.gossipIntervalMs));
	}

	/** Sends a message to one member as a datagram. */
	sendTo(to: Address, message: Uint8Array): void {
		// A member that listens only on loopback cannot reach itself at the address that it advertises.
		const { host } = this.#options.bind;
		const isSelf = to.host === this.#advertise.host && to.port === this.#advertise.port;
		this.#send(isSelf && isLoopbackIp(host) ? { ...to, host } : to, [userMessage(message)]);
	}

	/** Stops the timers and closes the sockets. Idempotent. */
	async close(): Promise<void> {
		this.#closed = true;
		for (const timer of this.#timers.values()) timer.cancel();
		this.prober.close();
		this.members.close();
		await this.#listener?.close();
		await this.#socket?.close();
	}

	#receive(packet: Uint8Array, from: Address): void {
		if (this.#closed) return;
		try {
			for (const message of decodePacket(packet, this.#options.framing)) this.#handle(message, from);
		} catch (error) {
			// A malformed message drops the rest of the packet. The messages before it have already been handled.
			this.#options.logger.debug(`dropped a packet from ${formatAddress(from)}: ${errorMessage(error)}`);
		}
	}

	#handle(message: Uint8Array, from: Address): void {
		const type = message[0];
		if (type === messageType.ping) this.prober.onPing(decode(ping, message, 1), from);
		else if (type === messageType.indirectPing) this.prober.onIndirectPing(decode(indirectPing, message, 1), from);
		else if (type === messageType.ack) this.prober.onAck(decode(ack, message, 1));
		else if (type === messageType.nack) this.prober.onNack(decode(nack, message, 1).SeqNo);
		else if (type === messageType.alive) this.members.alive(decode(alive, message, 1));
		else if (type === messageType.suspect) this.members.suspect(decode(suspect, message, 1));
		else if (type === messageType.dead) this.members.dead(decode(dead, message, 1));
		else if (type === messageType.user) this.#delegate.onMessage(message.subarray(1), from);
		else this.#options.logger.debug(`unknown message type ${type} from ${formatAddress(from)}`);
	}

	/** Probes a member in each interval. A node that is alone suspends this, so that it does not wake the process. */
	#startProbes(firstDelayMs?: number): void {
		const { clock, settings } = this.#options;
		const round = () => {
			this.prober.tick();
			if (this.members.list.size > 1) return;

			this.#timers.get("probe")?.cancel();
			this.#probesSuspendedAtMs = clock.monotonicMs();
		};
		this.#every("probe", () => settings.probeIntervalMs, round, firstDelayMs);
	}

	/** Continues the previous schedule. Every member that becomes alive causes a broadcast, which calls this. */
	#resumeProbes(): void {
		if (this.#probesSuspendedAtMs === undefined || this.#closed) return;

		const { clock, settings } = this.#options;
		const elapsedMs = clock.monotonicMs() - this.#probesSuspendedAtMs;
		this.#probesSuspendedAtMs = undefined;
		this.#startProbes(settings.probeIntervalMs - (elapsedMs % settings.probeIntervalMs));
	}

	/**
	 * Runs gossip rounds until nothing is left to send, then suspends them, so that a quiet pool does not wake the
	 * process.
	 */
	#startGossip(firstDelayMs?: number): void {
		const { clock, settings } = this.#options;
		const round = () => {
			if (this.#gossip()) return;
			this.#timers.get("gossip")?.cancel();
			this.#suspendedAtMs = clock.monotonicMs();
		};
		this.#every("gossip", () => settings.gossipIntervalMs, round, firstDelayMs);
	}

	/** Sends a packet of broadcasts to each of a few random members. Returns whether another round is needed. */
	#gossip(): boolean {
		const { settings, name, clock } = this.#options;
		const { members } = this;
		const receivesGossip = (node: PoolNode) => {
			if (node.name === name || node.status === "left") return false;

			// Members that were recently declared dead still receive gossip, so that they can refute it.
			const { goneSinceMs } = node;
			return goneSinceMs === undefined || clock.monotonicMs() - goneSinceMs <= settings.gossipToTheDeadMs;
		};

		for (const { announcement } of members.list.sample(settings.gossipNodes, receivesGossip)) {
			const messages = this.#takeBroadcasts(0);
			if (messages.length === 0) return false;
			this.#sendPacket(announcement.address, messages, announcement);
		}

		// A node that is alone can suspend gossip, because the first member to join triggers a broadcast, which resumes it.
		return members.list.size > 1;
	}

	/** Takes the broadcasts that fit into a packet in which `usedBytes` are already occupied. */
	#takeBroadcasts(usedBytes: number): readonly Uint8Array[] {
		const { settings, framing } = this.#options;
		const freeBytes = settings.packetSizeBytesMax - usedBytes - compoundHeaderBytes - overheadBytes(framing);

		const membershipMessages = this.members.broadcasts.take(freeBytes, compoundMessageBytes);
		const membershipBytes = membershipMessages.reduce((sum, message) => sum + compoundMessageBytes + message.length, 0);

		// The delegate's messages fill the rest. Each needs one more byte, for the type that `userMessage` adds.
		const delegateMessages = this.#delegate.broadcasts(freeBytes - membershipBytes, compoundMessageBytes + 1);
		if (delegateMessages.length === 0) return membershipMessages;
		return [...membershipMessages, ...delegateMessages.map(userMessage)];
	}

	/** Sends the messages and fills the rest of the packet with broadcasts. */
	#send(to: Address, messages: readonly Uint8Array[], node?: Announcement): void {
		const usedBytes = messages.reduce((sum, message) => sum + compoundMessageBytes + message.length, 0);
		this.#sendPacket(to, [...messages, ...this.#takeBroadcasts(usedBytes)], node);
	}

	#sendPacket(to: Address, messages: readonly Uint8Array[], node?: Announcement): void {
		if (this.#closed) return;
		const crc = node !== undefined && supports(node, "crc");
		// A compound message holds at most 255 messages.
		for (let at = 0; at < messages.length; at += 255)
			this.#socket?.send(encodePacket(messages.slice(at, at + 255), this.#options.framing, { crc }), to);
	}

	async #pushPullWithRandomMember(): Promise<void> {
		const [node] = this.members.list.sample(1, ({ status, name }) => status === "alive" && name !== this.#options.name);
		if (node === undefined) return;
		try {
			const isJoin = false;
			await this.#streams.pushPull(node.announcement.address, isJoin);
		} catch (error) {
			this.#options.logger.debug(`push/pull with ${node.name} failed: ${errorMessage(error)}`);
		}
	}

	#pushPullIntervalMs(): number {
		return pushPullIntervalMs(this.#options.settings.pushPullIntervalMs, this.members.list.size);
	}

	/**
	 * Runs a task periodically. By default, the first run comes after a random fraction of the interval, so that members
	 * do not all act at the same time.
	 */
	#every(taskName: string, intervalMs: () => number, task: () => void, firstDelayMs?: number): void {
		const { clock, random } = this.#options;
		const schedule = (afterMs: number) => {
			const dueMs = clock.monotonicMs() + afterMs;
			const timer = clock.after(afterMs, () => {
				if (this.#closed) return;
				this.#latenessMaxMs = Math.max(this.#latenessMaxMs, clock.monotonicMs() - dueMs);
				schedule(intervalMs());
				task();
			});
			this.#timers.set(taskName, timer);
		};

		schedule(firstDelayMs ?? random.next() * intervalMs());
	}
}

/** Prefixes one of the delegate's messages with the `user` type byte. */
function userMessage(message: Uint8Array): Uint8Array {
	const prefixed = new Uint8Array(1 + message.length);
	prefixed[0] = messageType.user;
	prefixed.set(message, 1);
	return prefixed;
}

function formatAddress({ host, port }: Address): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
