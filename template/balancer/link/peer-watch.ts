import type { ToolProblem } from "../../../lib/api/index.ts";
import { type Clock, pause, untilBeatMs } from "../../../lib/env/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import type { LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";
import { type LinkFailure, LinkProbe } from "./probe.ts";

const probeMs = 1_000;
/** How long a link may be down before that is reported as a problem and its connections are closed. */
const graceMs = 5_000;

type Failure = LinkFailure | "starting" | "unloaded";

interface Options {
	readonly identity: LinkIdentity;
	readonly clock: Clock;
	/** Whether the link has worked before. If so, it is used from the start. */
	readonly isProven: boolean;
	/** Returns whether the running HAProxy has loaded the peer's certificate; undefined until HAProxy has replied. */
	readonly isLoaded: () => boolean | undefined;
	readonly onChange: () => void;
	/** Called when the machine has been silent for a while, or has left the cluster while it was silent. */
	readonly onLost: () => void;
}

/** Monitors the mTLS link to one machine, on behalf of all instances on that machine. */
export class PeerWatch {
	readonly peer: Peer;
	readonly #options: Options;
	readonly #probe: LinkProbe;
	readonly #ended = new AbortController();
	#failure: Failure | undefined;
	#sinceMs: number;

	constructor(peer: Peer, options: Options) {
		this.peer = peer;
		this.#options = options;
		this.#probe = new LinkProbe(options.identity, peer);
		this.#failure = options.isProven ? undefined : "starting";
		this.#sinceMs = options.clock.monotonicMs();
	}

	get isUp(): boolean {
		return this.#failure === undefined;
	}

	/** Resolves after `close`. */
	async run(): Promise<void> {
		const { clock, onChange, onLost } = this.#options;
		const { signal } = this.#ended;

		for (let wasLost = false; !signal.aborted; await pause(untilBeatMs(probeMs, clock), clock, signal)) {
			const wasUp = this.isUp;
			this.#failure = await this.#check();
			if (signal.aborted) return;

			if (wasUp !== this.isUp) {
				this.#sinceMs = clock.monotonicMs();
				onChange();
			}

			// Only silence counts as lost, because a balancer that has merely closed its port still finishes its requests.
			const isLost = this.#failure === "silent" && this.#isPastGrace;
			if (isLost && !wasLost) onLost();
			wasLost = isLost;
		}
	}

	async #check(): Promise<Failure | undefined> {
		const isLoaded = this.#options.isLoaded();
		if (isLoaded ?? this.#options.isProven) return this.#probe.check();
		return isLoaded === undefined ? "starting" : "unloaded";
	}

	get #isPastGrace(): boolean {
		return this.#options.clock.monotonicMs() - this.#sinceMs > graceMs;
	}

	problem(own: Pick<Peer, "node" | "address">): ToolProblem | undefined {
		if (this.#failure === undefined || !this.#isPastGrace) return undefined;

		const { node, address = "", port } = this.peer;
		const openPortAdvice = `if disco runs on ${node}, open the port there: ufw allow from ${own.address ?? "ADDRESS"} to any port ${port} proto tcp`;
		const [reason, Advice] = {
			silent: ["no response", openPortAdvice] as const,
			closed: [
				"the connection was refused",
				`if ${node} has just started, wait; otherwise, ${openPortAdvice}`,
			] as const,
			refused: [
				"the peer does not accept this balancer",
				`check the log of ${node}, which may be cut off from the cluster`,
			] as const,
			starting: ["HAProxy has not started yet", "wait; if this persists, check the log"] as const,
			unloaded: [
				"HAProxy has not loaded its certificate",
				"check the log; an older template must be ejected again",
			] as const,
		}[this.#failure];

		const Text = `the link from ${own.node} to ${node} (${hostPort(address, port)}) does not work: ${reason}`;
		return { Code: "link-down", Text, Advice };
	}

	/**
	 * Closes the watch because the peer is no longer a member. A silent peer counts as lost, because the leader may
	 * remove a failed server before `graceMs` is over.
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
