import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { writeFileAtomic } from "../../../lib/node/index.ts";
import { isPrivateAddress } from "../routes/private-names.ts";
import { createIdentity, type LinkIdentity } from "./identity.ts";
import type { Peer } from "./peers.ts";

/** What a balancer keeps on disk, so that the link works without an agent. */
export interface SavedLink {
	readonly identity: LinkIdentity;
	readonly peers: readonly Peer[];
	/** The names of the peers to which the link has worked. */
	readonly proven: readonly string[];
	/** The nodes to which it has worked across the internet. They never get clear text again, whichever certificate either side has. */
	readonly tlsOnly: readonly string[];
}

/** Adds the nodes of those working peers to `SavedLink.tlsOnly` that have a public address. */
export function withPublicPeers(nodes: readonly string[], working: readonly Peer[]): readonly string[] {
	const distant = working.filter(({ address }) => address !== undefined && !isPrivateAddress(address));
	return [...new Set([...nodes, ...distant.map(({ node }) => node)])];
}

const privately = { mode: 0o600 };

/** Returns the files with this balancer's certificate and key, and with the certificates of its peers. */
export function linkPemPaths(runDir: string): { readonly own: string; readonly peers: string } {
	return { own: join(runDir, "link.pem"), peers: join(runDir, "link-peers.pem") };
}

export class LinkFiles {
	readonly #saved: string;
	/** A separate file, because operators delete the other one to replace the certificate. */
	readonly #tlsOnly: string;
	readonly #own: string;
	readonly #peers: string;
	/** The words with which HAProxy shows its certificate and demands that of a peer. */
	readonly tls: string;

	constructor(dataDir: string, runDir: string) {
		this.#saved = join(dataDir, "link.json");
		this.#tlsOnly = join(dataDir, "link-tls-only.json");
		this.#own = linkPemPaths(runDir).own;
		this.#peers = linkPemPaths(runDir).peers;
		// With its default key exchange, OpenSSL 3.5 needs 40 % longer for each connection.
		this.tls = `ssl crt ${this.#own} ca-file ${this.#peers} verify required ssl-min-ver TLSv1.3 curves X25519`;
	}

	/** Returns a new identity if none can be read. */
	async read(log: Logger): Promise<SavedLink> {
		const stored = await readJson<Omit<SavedLink, "tlsOnly">>(this.#saved, log);
		const { identity, peers, proven }: Omit<SavedLink, "tlsOnly"> = stored ?? {
			identity: createIdentity(),
			peers: [],
			proven: [],
		};

		// Version 0.4.0 has stored only the names of certificates.
		const working = peers.filter(({ name }) => proven.includes(name));
		const nodes = (await readJson<readonly string[]>(this.#tlsOnly, log)) ?? [];
		return { identity, peers, proven, tlsOnly: withPublicPeers(nodes, working) };
	}

	async write({ tlsOnly, ...saved }: SavedLink): Promise<void> {
		const { identity, peers } = saved;
		const certificates = new Set([identity, ...peers].map(({ certificate }) => certificate));
		await writeFileAtomic(this.#tlsOnly, JSON.stringify(tlsOnly), privately);
		await writeFileAtomic(this.#saved, JSON.stringify(saved), privately);
		await writeFileAtomic(this.#own, identity.certificate + identity.privateKey, privately);
		await writeFileAtomic(this.#peers, [...certificates].join(""), privately);
	}
}

async function readJson<Value>(path: string, log: Logger): Promise<Value | undefined> {
	try {
		return JSON.parse(await readFile(path, "utf8"));
	} catch (error) {
		if (errorCode(error) !== "ENOENT")
			log.warn(`link: replacing ${path}: ${error instanceof SyntaxError ? "it is damaged" : errorMessage(error)}`);
		return undefined;
	}
}
