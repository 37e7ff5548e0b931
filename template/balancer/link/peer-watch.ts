import type { ToolProblem } from "../../../lib/api/index.ts";
import { type Clock, pause, untilBeatMs } from "../../../lib/env/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import type { LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";
import { type LinkFault, LinkProbe } from "./probe.ts";

const probeMs = 1_000;
/** How long a link may be down before that is reported as a problem and its connections are closed. */
const patienceMs = 5_000;

type Fault = LinkFault | "starting" | "unloaded";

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
	#fault: Fault | undefined;
	#sinceMs: number;

	constructor(peer: Peer, options: Options) {
		this.peer = peer;
		this.#options = options;
		this.#probe = new LinkProbe(options.identity, peer);
		this.#fault = options.isProven ? undefined : "starting";
		this.#sinceMs = options.clock.monotonicMs();
	}

	get isUp(): boolean {
		return this.#fault === undefined;
	}

	/** Resolves after `close`. */
	async run(): Promise<void> {
		const { clock, onChange, onLost } = this.#options;
		const { signal } = this.#ended;

		for (let wasLost = false; !signal.aborted; await pause(untilBeatMs(probeMs, clock), clock, signal)) {
			const wasUp = this.isUp;
			this.#fault = await this.#check();
			if (signal.aborted) return;

			if (wasUp !== this.isUp) {
				this.#sinceMs = clock.monotonicMs();
				onChange();
			}

			// Only silence counts as lost, because a balancer that has merely closed its port still finishes its requests.
			const isLost = this.#fault === "silent" && this.#hasLasted;
			if (isLost && !wasLost) onLost();
			wasLost = isLost;
		}
	}

	async #check(): Promise<Fault | undefined> {
		const isLoaded = this.#options.isLoaded();
		if (isLoaded ?? this.#options.isProven) return this.#probe.check();
		return isLoaded === undefined ? "starting" : "unloaded";
	}

	get #hasLasted(): boolean {
		return this.#options.clock.monotonicMs() - this.#sinceMs > patienceMs;
	}

	problem(own: Pick<Peer, "node" | "address">): ToolProblem | undefined {
		if (this.#fault === undefined || !this.#hasLasted) return undefined;

		const { node, address = "", port } = this.peer;
		const open = `if disco runs on ${node}, open the port there: ufw allow from ${own.address ?? "ADDRESS"} to any port ${port} proto tcp`;
		const [reason, Advice] = {
			silent: ["no response", open] as const,
			closed: ["the connection was refused", `if ${node} has just started, wait; otherwise, ${open}`] as const,
			refused: [
				"the peer does not accept this balancer",
				`check the log of ${node}, which may be cut off from the cluster`,
			] as const,
			starting: ["HAProxy has not started yet", "wait; if this persists, check the log"] as const,
			unloaded: [
				"HAProxy has not loaded its certificate",
				"check the log; an older template must be ejected again",
			] as const,
		}[this.#fault];

		const Text = `the link from ${own.node} to ${node} (${hostPort(address, port)}) does not work: ${reason}`;
		return { Code: "link-down", Text, Advice };
	}

	/**
	 * Closes the watch because the peer is no longer a member. A silent peer counts as lost, because the leader may
	 * remove a failed server before `graceMs` is over.
	 */
	peerLeft(): void {
		this.close();
		if (this.#fault === "silent") this.#options.onLost();
	}

	close(): void {
		this.#ended.abort();
		this.#probe.close();
	}
}
