import { kvBytes, type WatchQuery } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";
import type { NodeRecord } from "../../protocol/api/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import type { Secret } from "../certificates/secret.ts";
import { type FollowContext, followQuery } from "../sources/following.ts";
import type { LinkCertificate } from "./identity.ts";

/**
 * The record that each balancer publishes, encrypted, under its node's KV key. `nodeId` distinguishes machines with the
 * same name.
 */
interface PeerRecord extends LinkCertificate {
	readonly nodeId: string;
	readonly port: number;
}

/** A balancer that takes part in the mTLS link. */
export interface Peer extends LinkCertificate {
	readonly node: string;
	/** Absent in files written by version 0.4.0. */
	readonly nodeId?: string;
	readonly port: number;
	/** Undefined while its machine is not a member of the cluster. */
	readonly address: string | undefined;
}

/**
 * Lists the balancers that take part in the mTLS link. It combines the certificates that they have published in the KV
 * store with the addresses of their nodes in the catalog.
 */
export class PeerDirectory {
	readonly #context: FollowContext;
	/** The encrypted records, by node. */
	#encryptedRecords: ReadonlyMap<string, string> | undefined;
	#nodes: ReadonlyMap<string, NodeRecord> | undefined;

	constructor(context: FollowContext) {
		this.#context = context;
	}

	/** Keeps the records and the nodes up to date. Resolves after the signal has been aborted. */
	async run(): Promise<void> {
		const context = this.#context;
		const { client, onChange } = context;

		const followRecords = async () => {
			const { links } = routeKeys;
			const read = async (query: WatchQuery) => {
				const response = await client.kv.list(links, query);
				// A hidden record would look like a machine that was removed, and its connections would be closed.
				if (response.filteredByAcls)
					throw new DiscoError("READ_DENIED", `the balancer's token needs key:read for all keys in ${links}`);
				return response;
			};

			for await (const pairs of followQuery(context, links, read)) {
				this.#encryptedRecords = new Map(pairs.map((pair) => [pair.Key.slice(links.length), kvBytes(pair).toString()]));
				onChange();
			}
		};

		const followNodes = async () => {
			for await (const nodes of followQuery(context, "the list of nodes", (query) => client.catalog.nodes(query))) {
				this.#nodes = new Map(nodes.map((node) => [node.Node, node]));
				onChange();
			}
		};

		await Promise.all([followRecords(), followNodes()]);
	}

	/**
	 * Returns the peers, including this balancer; undefined until the agent has responded. If a record cannot be
	 * decrypted, the peer's entry in `known` is used instead, because the machines receive a rotated secret at different
	 * times.
	 */
	peers(secret: Secret, known: readonly Peer[]): readonly Peer[] | undefined {
		if (this.#encryptedRecords === undefined || this.#nodes === undefined) return undefined;

		return [...this.#encryptedRecords.keys()].flatMap((node) => {
			const record = this.#decrypt(node, secret) ?? known.find((peer) => peer.node === node);
			if (record?.nodeId === undefined) return [];

			const { nodeId, name, certificate, port } = record;
			const member = this.#nodes?.get(node);
			const address = member?.ID === nodeId ? parseIpAddress(member.Address) : undefined;
			return { node, nodeId, name, certificate, port, address: address && formatIpAddress(address) };
		});
	}

	/**
	 * Returns whether a node's record is known to be absent, as it is after `disco cluster remove`. Returns false until
	 * the agent has responded.
	 */
	isRemoved(node: string): boolean {
		return this.#encryptedRecords?.has(node) === false;
	}

	/** Writes this balancer's record to the KV store unless it is up to date. Throws the client's errors. */
	async publish(node: string, { name, certificate }: LinkCertificate, port: number, secret: Secret): Promise<void> {
		const nodeId = this.#nodes?.get(node)?.ID;
		if (nodeId === undefined || this.#encryptedRecords === undefined) return;

		const text = JSON.stringify({ nodeId, name, certificate, port } satisfies PeerRecord);
		if (text === JSON.stringify(this.#decrypt(node, secret))) return;

		const { client, signal } = this.#context;
		const key = routeKeys.links + node;
		await client.kv.put(key, secret.seal(text, key), { signal });
	}

	/**
	 * Decrypts a node's record. Records are encrypted with the balancers' secret, so that write access to the KV store is
	 * not enough to join the link.
	 */
	#decrypt(node: string, secret: Secret): PeerRecord | undefined {
		const text = secret.open(this.#encryptedRecords?.get(node), routeKeys.links + node);
		return text === undefined ? undefined : JSON.parse(text);
	}
}
