import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import { isPrivateAddress } from "../routes/private-names.ts";
import { createIdentity, type LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";

/**
 * The state that a balancer keeps on disk, so that the mTLS link to the other machines' balancers (its peers) works
 * without an agent.
 */
export interface SavedLink {
	readonly identity: LinkIdentity;
	readonly peers: readonly Peer[];
	/** The certificate names of the peers that the link has reached before. */
	readonly proven: readonly string[];
	/**
	 * The nodes that the link has reached at a public address. Requests to them never fall back to cleartext, even if
	 * either side's certificate changes.
	 */
	readonly tlsOnly: readonly string[];
}

/**
 * Returns a `SavedLink.tlsOnly` list that is extended with the nodes of those `workingPeers` that have a public
 * address.
 */
export function withPublicPeers(nodes: readonly string[], workingPeers: readonly Peer[]): readonly string[] {
	const publicPeers = workingPeers.filter(({ address }) => address !== undefined && !isPrivateAddress(address));
	return [...new Set([...nodes, ...publicPeers.map(({ node }) => node)])];
}

const ownerOnly = { mode: 0o600 };

/**
 * Returns the paths of two files: one with this balancer's certificate and key, and one with its peers' certificates.
 */
export function linkPemPaths(runDir: string): { readonly own: string; readonly peers: string } {
	return { own: join(runDir, "link.pem"), peers: join(runDir, "link-peers.pem") };
}

/** Reads and writes the saved state of the mTLS link, and the PEM files that HAProxy needs for it. */
export class LinkFiles {
	readonly #statePath: string;
	/**
	 * The TLS-only nodes have a separate file, so that they are not forgotten when an operator deletes link.json to
	 * replace the certificate.
	 */
	readonly #tlsOnlyPath: string;
	readonly #ownPemPath: string;
	readonly #peersPemPath: string;
	/** The HAProxy options that present this balancer's certificate and require one from the peer. */
	readonly tls: string;

	constructor(dataDir: string, runDir: string) {
		this.#statePath = join(dataDir, "link.json");
		this.#tlsOnlyPath = join(dataDir, "link-tls-only.json");
		this.#ownPemPath = linkPemPaths(runDir).own;
		this.#peersPemPath = linkPemPaths(runDir).peers;
		// X25519 is set because the default key exchange of OpenSSL 3.5 takes 40% longer per connection.
		this.tls = `ssl crt ${this.#ownPemPath} ca-file ${this.#peersPemPath} verify required ssl-min-ver TLSv1.3 curves X25519`;
	}

	/** Reads the saved state. Creates a new identity if none can be read. */
	async read(log: Logger): Promise<SavedLink> {
		const stored = await readJson<Omit<SavedLink, "tlsOnly">>(this.#statePath, log);
		const { identity, peers, proven }: Omit<SavedLink, "tlsOnly"> = stored ?? {
			identity: createIdentity(),
			peers: [],
			proven: [],
		};

		// Version 0.4.0 had no list of TLS-only nodes, so also derive them from the peers that have been reached before.
		const workingPeers = peers.filter(({ name }) => proven.includes(name));
		const nodes = (await readJson<readonly string[]>(this.#tlsOnlyPath, log)) ?? [];
		return { identity, peers, proven, tlsOnly: withPublicPeers(nodes, workingPeers) };
	}

	async write({ tlsOnly, ...saved }: SavedLink): Promise<void> {
		const { identity, peers } = saved;
		const certificates = new Set([identity, ...peers].map(({ certificate }) => certificate));

		await writeFileAtomic(this.#tlsOnlyPath, JSON.stringify(tlsOnly), ownerOnly);
		await writeFileAtomic(this.#statePath, JSON.stringify(saved), ownerOnly);
		await writeFileAtomic(this.#ownPemPath, identity.certificate + identity.privateKey, ownerOnly);
		await writeFileAtomic(this.#peersPemPath, [...certificates].join(""), ownerOnly);
	}
}

/** Returns undefined if the file is missing or unreadable. The next write replaces it. */
async function readJson<Value>(path: string, log: Logger): Promise<Value | undefined> {
	try {
		return JSON.parse(await readFile(path, "utf8"));
	} catch (error) {
		if (errorCode(error) !== "ENOENT")
			log.warn(
				`link: replacing ${path}: ${error instanceof SyntaxError ? "the file is corrupt" : errorMessage(error)}`,
			);
		return undefined;
	}
}
