import { networkInterfaces } from "node:os";
import type { ToolProblem } from "../../../lib/api/index.ts";
import { isOwnedContainer } from "../../../lib/catalog/container-instances.ts";
import type { Activity } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";
import type { RoutesConfig } from "../../config/index.ts";
import { readKey, Secret } from "../certificates/secret.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import type { FollowContext } from "../sources/following.ts";
import { FreePorts, type RunningProxy } from "../sources/free-ports.ts";
import { LinkFiles, type SavedLink, withPublicPeers } from "./files.ts";
import { endConnections } from "./lost-connections.ts";
import { PeerWatch } from "./peer-watch.ts";
import { type Peer, PeerDirectory } from "./peers.ts";

const poll = { activeMs: 1_000, idleMs: 6_000 };

/** The settings that HAProxy needs for the mTLS link. */
export interface LinkState {
	readonly tls: string;
	/** The address to listen on; empty while the port cannot be opened. */
	readonly bind: string;
	/**
	 * The names of all known certificates. HAProxy loads them all, so that a machine that leaves and returns needs no
	 * reload.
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
	readonly proxy: RunningProxy;
	/** Returns the name of this machine once its registrator has reported. */
	readonly node: () => string | undefined;
}

/** Connects this balancer to the balancers of the other machines over mTLS (docs/internals/link.md). */
export class Link {
	readonly #config: RoutesConfig;
	readonly #deps: Dependencies;
	readonly #files: LinkFiles;
	readonly #ports: FreePorts;
	readonly #watches = new Map<string, PeerWatch>();
	readonly #errors = new Map<string, string | undefined>();
	#saved: SavedLink | undefined;
	#wake = new AbortController();

	constructor(config: RoutesConfig, deps: Dependencies) {
		this.#config = config;
		this.#deps = deps;
		this.#files = new LinkFiles(config.dataDir, deps.runDir);
		this.#ports = new FreePorts(deps.proxy);
	}

	/** Restores the saved state, so that the first rendered file already includes the link. */
	async start(): Promise<void> {
		await this.#apply(await this.#files.read(this.#deps.log));
	}

	/** Resolves after the signal has been aborted. */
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

		await Promise.all([directory.run(), this.#follow(directory)]);
		this.#close();
	}

	async #follow(directory: PeerDirectory): Promise<void> {
		const { activity, signal } = this.#deps;
		while (!signal.aborted) {
			this.#wake = new AbortController();
			this.#errors.set("the link", await this.#reconcile(directory).then(() => undefined, errorMessage));

			const hasFailed = this.#errors.get("the link") !== undefined || this.#ports.problemOf("link") !== undefined;
			await activity.pause(poll, this.#wake.signal, hasFailed);
		}
	}

	async #reconcile(directory: PeerDirectory): Promise<void> {
		// Read the key on every pass, because a rotation replaces the file.
		const key = await readKey(this.#config.keyFile);
		if (key === undefined) return;
		const secret = new Secret(key, this.#deps.random);

		const { identity, peers: previous, proven, tlsOnly } = this.#saved as SavedLink;
		const peers = directory.peers(secret, previous) ?? previous;
		const working = peers.filter(({ node, name }) => {
			const watch = this.#watches.get(node);
			return proven.includes(name) || (watch?.isUp && watch.peer.name === name);
		});

		const remaining = tlsOnly.filter((node) => !directory.isRemoved(node));
		await this.#apply({
			identity,
			peers,
			proven: working.map(({ name }) => name),
			tlsOnly: withPublicPeers(remaining, working),
		});

		const node = this.#deps.node();
		if (node) await directory.publish(node, identity, this.#config.linkPort, secret);
	}

	async #apply(saved: SavedLink): Promise<void> {
		const isNew = JSON.stringify(saved) !== JSON.stringify(this.#saved);
		if (isNew) await this.#files.write(saved);

		const address = findOwnPeer(saved)?.address;
		const listener = address && { frontend: "link", host: listeningAddress(address), port: this.#config.linkPort };
		const hasOpened = await this.#ports.check(listener ? [listener] : []);

		this.#saved = saved;
		if (isNew) this.#updateWatches(saved);
		if (isNew || hasOpened) this.#deps.onChange();
	}

	#updateWatches({ identity, peers, proven }: SavedLink): void {
		const { clock, proxy, masterSocket, log, onChange } = this.#deps;
		const wanted = peers.filter(({ name, address }) => address !== undefined && name !== identity.name);
		const wantedJson = new Set(wanted.map((peer) => JSON.stringify(peer)));

		for (const [node, watch] of this.#watches) {
			if (wantedJson.has(JSON.stringify(watch.peer))) continue;
			watch.peerLeft();
			this.#watches.delete(node);
		}

		for (const peer of wanted.filter(({ node }) => !this.#watches.has(node))) {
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
				onLost: () => void endConnections(proxy, masterSocket, peer, this.#deps).catch(logFailure),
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

	/** Returns how this balancer reaches an instance, or undefined if the instance is not a container. */
	linkTo({ Node, ID, Meta, Port }: RouteInstance): InstanceLink | undefined {
		if (!isOwnedContainer(Node, ID, Meta)) return undefined;
		if (Node === this.#deps.node()) return { way: "local" };

		const watch = this.#watches.get(Node);
		if (watch?.isUp) {
			const { name, address = "", port } = watch.peer;
			return { way: "linked", name, address, port, tls: this.#files.tls };
		}

		// Never fall back to cleartext for a TLS-only node. Otherwise, anyone who can block packets on the internet could
		// force that.
		return { way: Port === 0 || this.#saved?.tlsOnly.includes(Node) ? "down" : "published" };
	}

	/** Returns the errors that may have left the list of peers out of date. */
	readProblems(): readonly string[] {
		return [...this.#errors].flatMap(([what, message]) => (message === undefined ? [] : `${what}: ${message}`));
	}

	problems(): readonly ToolProblem[] {
		const own = (this.#saved && findOwnPeer(this.#saved)) ?? { node: this.#deps.node() ?? "", address: undefined };
		const portProblem = this.#ports.problemOf("link");
		return [
			portProblem === undefined ? [] : ({ Code: "link-down", Text: `the link cannot listen: ${portProblem}` } as const),
			[...this.#watches.values()].flatMap((watch) => watch.problem(own) ?? []),
		].flat();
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
 * Returns the address to bind to. Behind NAT no interface has the agent's address, so this falls back to all
 * interfaces.
 */
function listeningAddress(address: string): string {
	const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map((each) => each.address));
	if (own.includes(address) || address.startsWith("127.")) return address;
	return address.includes(":") ? "::" : "0.0.0.0";
}
