import type { Address, Clock, Timer } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { encode } from "../../../lib/msgpack/index.ts";
import {
	type Ack,
	ack,
	type IndirectPing,
	indirectPing,
	messageType,
	nack,
	type Ping,
	ping,
	suspect,
} from "../wire/messages.ts";
import type { Awareness } from "./awareness.ts";
import type { SwimDelegate } from "./delegate.ts";
import type { Members } from "./members.ts";
import type { Announcement } from "./node-directory.ts";
import { addressBytes, hostFromBytes, isGone, type PoolNode, supports } from "./pool-node.ts";
import type { SwimSettings } from "./settings.ts";

/** Maximum number of pending pings on behalf of other members. Additional requests are dropped. */
const relayedMax = 4096;

interface PendingPing {
	readonly onAck: (payload: Uint8Array) => void;
	readonly onNack: () => void;
	readonly timer: Timer;
}

export interface ProberDependencies {
	readonly name: string;
	readonly settings: SwimSettings;
	readonly clock: Clock;
	readonly members: Members;
	readonly awareness: Awareness;
	readonly delegate: SwimDelegate;
	readonly logger: Logger;
	/** Sends the messages in a packet. `node` is the recipient, if known, and determines which features are used. */
	readonly send: (to: Address, messages: readonly Uint8Array[], node?: Announcement) => void;
	/** Sends the ping over a stream. Resolves to true if the matching ack arrived. */
	readonly pingByStream: (to: Address, ping: Ping, timeoutMs: number) => Promise<boolean>;
	/** Returns the address at which other members reach us. */
	readonly self: () => Address;
}

/**
 * Detects unresponsive members (SWIM §3, Lifeguard §IV). It probes one member per interval with a direct ping. If no
 * ack arrives in time, it requests that other members ping it, and also pings it over a TCP stream. A member that does
 * not reply on any path becomes suspect.
 *
 * A member that pings on our behalf sends a nack if it gets no reply either. Missing nacks therefore suggest that the
 * problem is on our side, and worsen our own health score (`Awareness`).
 */
export class Prober {
	readonly #deps: ProberDependencies;
	readonly #pending = new Map<number, PendingPing>();
	#sequence = 0;
	#relayedCount = 0;
	#isProbing = false;
	/** Number of probes started. */
	probes = 0;
	/** Number of probes that received no reply. */
	failedProbes = 0;

	constructor(deps: ProberDependencies) {
		this.#deps = deps;
	}

	/** Starts the next probe. Called once per probe interval; does nothing while the previous probe is still running. */
	tick(): void {
		if (this.#isProbing) return;
		const { members, settings, clock, name } = this.#deps;

		const shouldForget = ({ goneSinceMs }: PoolNode) =>
			goneSinceMs !== undefined && clock.monotonicMs() - goneSinceMs > settings.gossipToTheDeadMs;
		const node = members.list.nextToProbe((other) => other.name !== name && !isGone(other), shouldForget);
		if (node !== undefined) this.#probe(node);
	}

	onPing(message: Ping, from: Address): void {
		// Ignore a ping for another name, which was meant for a node that previously had our address.
		if (message.Node !== "" && message.Node !== this.#deps.name) return;
		this.#deps.send(replyAddress(message, from), [encode(ack, this.buildAck(message), messageType.ack)]);
	}

	buildAck(message: Ping): Ack {
		return { SeqNo: message.SeqNo, Payload: this.#deps.delegate.ackPayload() };
	}

	/** Pings a node on behalf of another member and reports the result to that member. */
	onIndirectPing(message: IndirectPing, from: Address): void {
		const host = hostFromBytes(message.Target);
		if (host === undefined || this.#relayedCount >= relayedMax) return;

		const { send, clock, settings } = this.#deps;
		const requester = replyAddress(message, from);
		this.#relayedCount++;
		const nackTimer = clock.after(settings.probeTimeoutMs, () => {
			if (message.Nack) send(requester, [encode(nack, { SeqNo: message.SeqNo }, messageType.nack)]);
		});

		const sequence = this.#expectAck(settings.probeIntervalMs, {
			onAck: () => {
				nackTimer.cancel();
				this.#relayedCount--;
				send(requester, [encode(ack, { SeqNo: message.SeqNo, Payload: null }, messageType.ack)]);
			},
			onNack: () => undefined,
			onTimeout: () => {
				this.#relayedCount--;
			},
		});

		send({ host, port: message.Port }, [encode(ping, this.#buildPing(message.Node, sequence), messageType.ping)]);
	}

	onAck({ SeqNo, Payload }: Ack): void {
		const pending = this.#pending.get(SeqNo);
		if (pending === undefined) return;
		pending.timer.cancel();
		this.#pending.delete(SeqNo);
		pending.onAck(Payload ?? new Uint8Array());
	}

	onNack(sequence: number): void {
		this.#pending.get(sequence)?.onNack();
	}

	close(): void {
		for (const { timer } of this.#pending.values()) timer.cancel();
		this.#pending.clear();
	}

	#probe(node: PoolNode): void {
		const { settings, clock, awareness, send, delegate, members } = this.#deps;
		// Use the name in callbacks, because the node may be forgotten before they run.
		const { name, announcement } = node;
		const intervalMs = awareness.scaleMs(settings.probeIntervalMs);
		const sentMs = clock.monotonicMs();
		let nacks = 0;
		let expectedNacks = 0;
		let streamPing: Promise<boolean> = Promise.resolve(false);

		this.#isProbing = true;
		this.probes++;

		const sequence = this.#expectAck(intervalMs, {
			onAck: (payload) => {
				indirectTimer.cancel();
				this.#isProbing = false;
				awareness.apply(-1);
				const probed = members.list.get(name);
				if (probed !== undefined) delegate.onPing(probed, clock.monotonicMs() - sentMs, payload);
			},
			onNack: () => {
				nacks++;
			},
			onTimeout: () => {
				void streamPing.then((isAcked) => {
					this.#isProbing = false;
					if (isAcked) {
						awareness.apply(-1);
						this.#deps.logger.warn(`${name} replied over TCP but not over UDP; the network may be misconfigured`);
						return;
					}

					// Each missing nack counts against our own health. If none was expected, the failed probe counts once.
					const awarenessDelta = expectedNacks === 0 ? 1 : Math.max(0, expectedNacks - nacks);
					this.#onProbeFailed(name, awarenessDelta);
				});
			},
		});

		const message = this.#buildPing(name, sequence);
		const messages = [encode(ping, message, messageType.ping)];
		// Buddy system (Lifeguard §IV-C): when probing a suspect member, include the suspicion so that it can be refuted
		// sooner.
		if (node.status === "suspect") messages.push(this.#suspectMessage(node));
		send(announcement.address, messages, announcement);

		// If the direct ping gets no ack in time, try through other members and over a stream.
		const indirectTimer = clock.after(Math.min(settings.probeTimeoutMs, intervalMs), () => {
			expectedNacks = this.#requestIndirectPings(announcement, message);
			if (!settings.streamPings || !supports(announcement, "streamPing")) return;
			const remainingMs = Math.max(1, intervalMs - settings.probeTimeoutMs);
			streamPing = this.#deps.pingByStream(announcement.address, message, remainingMs).catch(() => false);
		});
	}

	/**
	 * Requests that other members ping the node. Returns how many of them will send a nack if they get no reply either.
	 */
	#requestIndirectPings(node: Announcement, message: Ping): number {
		const { members, settings, send, name } = this.#deps;
		const helpers = members.list.sample(
			settings.indirectChecks,
			(other) => other.status === "alive" && other.name !== name && other.name !== node.name,
		);

		let expectedNacks = 0;
		for (const { announcement: helper } of helpers) {
			const supportsNack = supports(helper, "nack");
			if (supportsNack) expectedNacks++;
			const request: IndirectPing = {
				...message,
				Target: node.hostBytes,
				Port: node.address.port,
				Nack: supportsNack,
			};
			send(helper.address, [encode(indirectPing, request, messageType.indirectPing)], helper);
		}
		return expectedNacks;
	}

	#onProbeFailed(node: string, awarenessDelta: number): void {
		const { awareness, members, name, logger } = this.#deps;
		this.failedProbes++;
		awareness.apply(awarenessDelta);
		logger.info(`suspect ${node} has failed, no acks received`);
		const { incarnation } = members.list.get(node) ?? {};
		if (incarnation !== undefined) members.suspect({ Incarnation: incarnation, Node: node, From: name });
	}

	#suspectMessage(node: PoolNode): Uint8Array {
		return encode(
			suspect,
			{ Incarnation: node.incarnation, Node: node.name, From: this.#deps.name },
			messageType.suspect,
		);
	}

	#buildPing(node: string, sequence: number): Ping {
		const { host, port } = this.#deps.self();
		return {
			SeqNo: sequence,
			Node: node,
			SourceAddr: addressBytes(host),
			SourcePort: port,
			SourceNode: this.#deps.name,
		};
	}

	/** Registers the handlers for a new ping and returns its sequence number. */
	#expectAck(
		timeoutMs: number,
		handlers: Pick<PendingPing, "onAck" | "onNack"> & { readonly onTimeout: () => void },
	): number {
		this.#sequence = (this.#sequence + 1) >>> 0;
		const sequence = this.#sequence;
		const timer = this.#deps.clock.after(timeoutMs, () => {
			this.#pending.delete(sequence);
			handlers.onTimeout();
		});
		this.#pending.set(sequence, { onAck: handlers.onAck, onNack: handlers.onNack, timer });
		return sequence;
	}
}

/** Returns the address to reply to: the one in the message if present, otherwise the packet's source. */
function replyAddress(message: Pick<Ping, "SourceAddr" | "SourcePort">, from: Address): Address {
	const host = hostFromBytes(message.SourceAddr);
	return host === undefined || message.SourcePort === 0 ? from : { host, port: message.SourcePort };
}
