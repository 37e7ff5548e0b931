import { type Clock, pause, untilNextTickMs } from "../../lib/env/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import type { LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";
import { type LinkFailure, LinkProbe } from "./probe.ts";

const probeIntervalMs = 1_000;
/** How long a link may be down before that is reported as a problem and its connections are closed. */
const graceMs = 5_000;

/**
 * Why the link to a peer is down.
 *
 * - `silent`: the peer does not respond at all.
 * - `closed`: nothing is listening on the peer's port.
 * - `rejected`: the peer responds, but does not accept this balancer.
 * - `starting`: our own HAProxy has not started yet.
 * - `unloaded`: our own HAProxy has not loaded the peer's certificate.
 */
type Failure = LinkFailure | "starting" | "unloaded";

interface Options {
	readonly identity: LinkIdentity;
	readonly clock: Clock;
	/** Whether the link to this peer has worked before. If so, it counts as up even before the first probe. */
	readonly isProven: boolean;
	/** Returns whether the running HAProxy has loaded the peer's certificate; undefined until HAProxy has replied. */
	readonly isLoaded: () => boolean | undefined;
	/** Called when `isUp` changes. */
	readonly onChange: () => void;
	/** Called when the machine has not responded for `graceMs`, or has left the cluster while it was not responding. */
	readonly onLost: () => void;
}

/** Monitors the mTLS link to the balancer on one other machine. The result applies to all instances on that machine. */
export class PeerWatch {
	readonly peer: Peer;
	readonly #options: Options;
	readonly #probe: LinkProbe;
	readonly #ended = new AbortController();
	#failure: Failure | undefined;
	/** When the link last went up or down. */
	#changedAtMs: number;

	constructor(peer: Peer, options: Options) {
		this.peer = peer;
		this.#options = options;
		this.#probe = new LinkProbe(options.identity, peer);
		this.#failure = options.isProven ? undefined : "starting";
		this.#changedAtMs = options.clock.monotonicMs();
	}

	get isUp(): boolean {
		return this.#failure === undefined;
	}

	/** Probes the peer once per second. Resolves after `close`. */
	async run(): Promise<void> {
		const { clock, onChange, onLost } = this.#options;
		const { signal } = this.#ended;

		for (let wasLost = false; !signal.aborted; await pause(untilNextTickMs(probeIntervalMs, clock), clock, signal)) {
			const wasUp = this.isUp;
			this.#failure = await this.#check();
			if (signal.aborted) return;

			if (wasUp !== this.isUp) {
				this.#changedAtMs = clock.monotonicMs();
				onChange();
			}

			// Only a peer that does not respond at all counts as lost. A balancer that has merely closed its port still
			// finishes its open requests, so those connections must stay open.
			const isLost = this.#failure === "silent" && this.#isPastGrace;
			if (isLost && !wasLost) onLost();
			wasLost = isLost;
		}
	}

	async #check(): Promise<Failure | undefined> {
		const isLoaded = this.#options.isLoaded();

		// While our HAProxy is still starting, assume that it will load the certificate of a peer that has worked before.
		const canUseLink = isLoaded ?? this.#options.isProven;
		if (!canUseLink) return isLoaded === undefined ? "starting" : "unloaded";

		const failure = await this.#probe.check();
		return failure === "busy" ? this.#failure : failure;
	}

	get #isPastGrace(): boolean {
		return this.#options.clock.monotonicMs() - this.#changedAtMs > graceMs;
	}

	/** Returns the problem to report if the link has been down for longer than `graceMs`. `self` is this machine. */
	problem(self: Pick<Peer, "node" | "address">): ToolProblem | undefined {
		if (this.#failure === undefined || !this.#isPastGrace) return undefined;

		const { node, address = "", port } = this.peer;
		const openPortAdvice = `if disco runs on ${node}, open the port there: ufw allow from ${self.address ?? "ADDRESS"} to any port ${port} proto tcp`;
		const [reason, Advice] = {
			silent: ["no response", openPortAdvice] as const,
			closed: [
				"the connection was refused",
				`if ${node} has just started, wait; otherwise, ${openPortAdvice}`,
			] as const,
			rejected: [
				"the peer does not accept this balancer",
				`check the log of ${node}, which may be cut off from the cluster`,
			] as const,
			starting: ["HAProxy has not started yet", "wait; if this persists, check the balancer's log"] as const,
			unloaded: [
				"HAProxy has not loaded the peer's certificate",
				"if a machine has just joined, wait; otherwise, check the balancer's log. If your template was ejected from an older version, eject it again",
			] as const,
		}[this.#failure];

		const Text = `the link from ${self.node} to ${node} (${hostPort(address, port)}) does not work: ${reason}`;
		return { Code: "link-down", Text, Advice, Peer: node };
	}

	/**
	 * Closes the watch because the peer is no longer a member. If the peer is not responding, it counts as lost
	 * immediately, because the leader may remove a failed server from the cluster before `graceMs` is over.
	 */
	peerLeft(): void {
		this.close();
		if (this.#failure === "silent") this.#options.onLost();
	}

	close(): void {
		this.#ended.abort();
		this.#probe.close();
	}
}
