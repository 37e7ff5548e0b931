import { networkInterfaces } from "node:os";
import type { Activity } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { FileWatch } from "../../lib/node/file-watch.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import { isOwnedContainer } from "../../protocol/catalog/container-instances.ts";
import { edgeBalancerDir, edgeHandoverDir } from "../../protocol/routes/local-routes.ts";
import { readKey, Secret } from "../certificates/secret.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import type { RoutesConfig } from "../settings/index.ts";
import type { FollowContext } from "../sources/following.ts";
import { FreePorts, type RunningProxy } from "../sources/free-ports.ts";
import { LinkFiles, type SavedLink, withPublicPeers } from "./files.ts";
import { closePeerConnections } from "./lost-connections.ts";
import { PeerWatch } from "./peer-watch.ts";
import { type Peer, PeerDirectory } from "./peers.ts";
import { disconnectRemovedPeer, listPreviousWorkers, PeerHistory, type PeerTraces } from "./removed-peers.ts";

const pollMs = 1_000;

/** The settings that HAProxy needs for the mTLS link. */
export interface LinkState {
	/** The HAProxy options that present this balancer's certificate and verify the peer's. */
	readonly tls: string;
	/** The address to listen on; empty while the port cannot be opened. */
	readonly bind: string;
	/**
	 * The names of all known peer certificates, including those of machines that are not members at the moment. HAProxy
	 * loads them all, so that a machine that leaves and returns needs no reload.
	 */
	readonly known: readonly string[];
	/** The names of the certificates that are currently allowed to connect. */
	readonly members: readonly string[];
}

interface Dependencies extends Omit<FollowContext, "onError"> {
	readonly log: Logger;
	readonly activity: Activity;
	readonly runDir: string;
	readonly masterSocket: string;
	readonly mapPath: string;
	readonly proxy: RunningProxy;
	/** Returns this machine's node name; undefined until its registrator has reported it. */
	readonly node: () => string | undefined;
}

/**
 * Manages the mTLS link over which this balancer sends requests to containers on other machines, by way of those
 * machines' balancers (its peers). It publishes this balancer's certificate, follows the certificates of the peers, and
 * monitors whether each peer is reachable. HAProxy carries the traffic. See docs/internals/link.md.
 */
export class Link {
	readonly #config: RoutesConfig;
	readonly #deps: Dependencies;
	readonly #files: LinkFiles;
	readonly #ports: FreePorts;
	/** The monitor of each peer, by node name. */
	readonly #watches = new Map<string, PeerWatch>();
	/** The current error of each activity, by the activity's name in messages. */
	readonly #errors = new Map<string, string | undefined>();
	readonly #history = new PeerHistory();
	#saved: SavedLink | undefined;
	#wake = new AbortController();

	constructor(config: RoutesConfig, deps: Dependencies) {
		this.#config = config;
		this.#deps = deps;
		this.#files = new LinkFiles(config.dataDir, deps.runDir);
		this.#ports = new FreePorts(deps.proxy);
	}

	/** Restores the saved state, so that HAProxy's first configuration already includes the link. */
	async start(): Promise<void> {
		const saved = await this.#files.read(this.#deps.log);
		this.#history.update(saved.peers, () => false);
		await this.#apply(saved);
	}

	/** Keeps the peers up to date. Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		this.#deps.signal.addEventListener("abort", () => this.#close());

		const onError = (what: string, message: string | undefined) => {
			if (message !== undefined) this.#deps.activity.notify();
			this.#errors.set(what, message);
		};
		const onChange = () => {
			this.#deps.activity.notify();
			this.#wake.abort();
		};
		const directory = new PeerDirectory({ ...this.#deps, onError, onChange });

		await Promise.all([directory.run(), this.#reconcileLoop(directory)]);
		this.#close();
	}

	async #reconcileLoop(directory: PeerDirectory): Promise<void> {
		const { activity, signal } = this.#deps;
		const keyWatch = new FileWatch([this.#config.keyFile], () => activity.notify());
		signal.addEventListener("abort", () => keyWatch.close());

		while (!signal.aborted) {
			this.#wake = new AbortController();
			const isKeyWatched = keyWatch.arm();
			const error = await this.#reconcile(directory).then(() => undefined, errorMessage);
			this.#errors.set("the mTLS link", error);

			const hasFailed = error !== undefined || this.#ports.getProblem("link") !== undefined;
			await activity.pause(pollMs, this.#wake.signal, { hasWork: hasFailed || !isKeyWatched });
		}
	}

	/** Updates the saved state from the peer directory, and publishes this balancer's own certificate there. */
	async #reconcile(directory: PeerDirectory): Promise<void> {
		// Read the balancers' shared secret on every pass, because a rotation replaces its file.
		const key = await readKey(this.#config.keyFile);
		if (key === undefined) return;
		const secret = new Secret(key, this.#deps.random);

		const { identity, peers: previous, proven, tlsOnly } = this.#saved as SavedLink;
		const peers = directory.peers(secret, previous) ?? previous;

		// A peer counts as working if the link has ever reached it with its current certificate.
		const working = peers.filter(({ node, name }) => {
			const watch = this.#watches.get(node);
			return proven.includes(name) || (watch?.isUp && watch.peer.name === name);
		});

		const remainingTlsOnly = tlsOnly.filter((node) => !directory.isRemoved(node));
		await this.#apply({
			identity,
			peers,
			proven: working.map(({ name }) => name),
			tlsOnly: withPublicPeers(remainingTlsOnly, working),
		});

		const node = this.#deps.node();
		for (const [name, traces] of this.#history.update(peers, (each) => directory.isRemoved(each)))
			if (name !== node) this.#disconnect(name, traces);

		if (node) await directory.publish(node, identity, this.#config.linkPort, secret);
	}

	/** Closes the connections of a machine that has left the cluster, in the background. */
	#disconnect(node: string, traces: PeerTraces): void {
		const { proxy, mapPath, masterSocket, log } = this.#deps;
		const retiredDir = this.#config.dataDir === edgeBalancerDir ? edgeHandoverDir : undefined;
		const previousWorkers = (timeoutMs: number) => listPreviousWorkers(masterSocket, retiredDir, timeoutMs);

		log.info(`closing the connections of ${node}, because it is no longer in the cluster`);
		disconnectRemovedPeer(
			traces,
			() => this.#saved?.peers ?? [],
			{ proxy, mapPath, previousWorkers },
			this.#deps,
		).catch((error: unknown) => log.warn(`link to ${node}: ${errorMessage(error)}`));
	}

	/** Writes the state to disk if it has changed, tests the link's port, and updates the peer monitors. */
	async #apply(saved: SavedLink): Promise<void> {
		const hasStateChanged = JSON.stringify(saved) !== JSON.stringify(this.#saved);
		if (hasStateChanged) await this.#files.write(saved);

		const address = findOwnPeer(saved)?.address;
		const listener = address && { frontend: "link", host: listeningAddress(address), port: this.#config.linkPort };
		const hasPortChanged = await this.#ports.check(listener ? [listener] : []);

		this.#saved = saved;
		if (hasStateChanged) this.#updateWatches(saved);
		if (hasStateChanged || hasPortChanged) this.#deps.onChange();
	}

	/** Starts a monitor for each other cluster member, and stops the monitors of peers that have left or changed. */
	#updateWatches({ identity, peers, proven }: SavedLink): void {
		const { clock, proxy, masterSocket, log, onChange } = this.#deps;
		const otherMembers = peers.filter(({ name, address }) => address !== undefined && name !== identity.name);
		const otherMembersJson = new Set(otherMembers.map((peer) => JSON.stringify(peer)));

		for (const [node, watch] of this.#watches) {
			if (otherMembersJson.has(JSON.stringify(watch.peer))) continue;
			watch.peerLeft();
			this.#watches.delete(node);
		}

		for (const peer of otherMembers.filter(({ node }) => !this.#watches.has(node))) {
			const logFailure = (error: unknown) => log.warn(`link to ${peer.node}: ${errorMessage(error)}`);
			const watch = new PeerWatch(peer, {
				identity,
				clock,
				isProven: proven.includes(peer.name),
				isLoaded: () => proxy.knowsBackend(`peer_${peer.name}`),
				onChange() {
					log[watch.isUp ? "info" : "warn"](`the link to ${peer.node} ${watch.isUp ? "works" : "is down"}`);
					onChange();
				},
				onLost: () => void closePeerConnections(proxy, masterSocket, peer, this.#deps).catch(logFailure),
			});

			this.#watches.set(peer.node, watch);
			watch.run().catch(logFailure);
		}
	}

	get state(): LinkState {
		const peers = this.#saved?.peers ?? [];
		return {
			tls: this.#files.tls,
			bind: this.#ports.free.map(({ host, port }) => hostPort(host, port)).join(),
			known: peers.map(({ name }) => name),
			members: [...this.#watches.values()].map(({ peer }) => peer.name),
		};
	}

	/**
	 * Returns the path by which this balancer reaches an instance: directly on this machine (`local`), over the link
	 * (`linked`), in cleartext at its published port (`published`), or not at all (`down`). Returns undefined if the
	 * instance is not a container.
	 */
	linkTo({ Node, ID, Meta, Port }: RouteInstance): InstanceLink | undefined {
		if (!isOwnedContainer(Node, ID, Meta)) return undefined;
		if (Node === this.#deps.node()) return { way: "local" };

		const watch = this.#watches.get(Node);
		if (watch?.isUp) {
			const { name, address = "", port } = watch.peer;
			return { way: "linked", name, address, port, tls: this.#files.tls };
		}

		// The link is down, so fall back to the published port, if there is one. Never do that for a TLS-only node, or
		// anyone who can block packets on the internet could force cleartext.
		const hasNoFallback = Port === 0 || this.#saved?.tlsOnly.includes(Node);
		return { way: hasNoFallback ? "down" : "published" };
	}

	/** Returns the errors that may have left the list of peers out of date. */
	readProblems(): readonly string[] {
		return [...this.#errors].flatMap(([what, message]) => (message === undefined ? [] : `${what}: ${message}`));
	}

	problems(): readonly ToolProblem[] {
		const ownPeer = this.#saved && findOwnPeer(this.#saved);
		const self = ownPeer ?? { node: this.#deps.node() ?? "", address: undefined };
		const peerProblems = [...this.#watches.values()].flatMap((watch) => watch.problem(self) ?? []);

		const portProblem = this.#ports.getProblem("link");
		if (portProblem === undefined) return peerProblems;
		return [{ Code: "link-down", Text: `cannot listen for the mTLS link: ${portProblem}` }, ...peerProblems];
	}

	#close(): void {
		this.#wake.abort();
		for (const watch of this.#watches.values()) watch.close();
	}
}

function findOwnPeer({ identity, peers }: SavedLink): Peer | undefined {
	return peers.find(({ name }) => name === identity.name);
}

/**
 * Returns the address to bind to. That is the agent's address if an interface has it. Behind NAT none does, so the link
 * then listens on all interfaces.
 */
function listeningAddress(address: string): string {
	const localAddresses = Object.values(networkInterfaces()).flatMap((all = []) => all.map((each) => each.address));
	if (localAddresses.includes(address) || address.startsWith("127.")) return address;
	return address.includes(":") ? "::" : "0.0.0.0";
}
