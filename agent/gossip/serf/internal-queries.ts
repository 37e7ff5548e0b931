import type { Address, Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { decode, encode } from "../../../lib/msgpack/index.ts";
import { addressBytes, hostFromBytes } from "../swim/pool-node.ts";
import type { Keyring } from "../wire/keyring.ts";
import { conflictResponse, serfType } from "../wire/serf-messages.ts";
import {
	buildKeyReport,
	encodeKeyRequest,
	handleKeyQuery,
	internalPrefix,
	isKeyOperation,
	type KeyOperation,
	type KeyReport,
} from "./key-queries.ts";
import type { Member, MemberStatus, QueryReceived } from "./member.ts";
import type { QueryOptions, QueryReply, QueryResult } from "./query.ts";

/** Serf's wire codes for the member statuses. */
const statusNumbers: Readonly<Record<MemberStatus, number>> = { alive: 1, leaving: 2, left: 3, failed: 4 };

/** Maximum number of members that a retry addresses by name. More names would not fit into a query. */
const retriedMembersMax = 5;

export interface KeyQueryOptions extends QueryOptions {
	/** Returns true for members whose responses are neither awaited nor counted. */
	readonly ignores?: (member: string) => boolean;
}

export interface InternalQueryDependencies {
	/** This node's name. */
	readonly name: string;
	/** Returns the current keyring, or undefined in a pool without encryption. */
	readonly keyring: () => Keyring | undefined;
	readonly responseSizeBytesMax: number;
	/** Stores the keys for the next start. */
	readonly save: () => Promise<void>;
	/** Resolves a key reference to its key; see `handleKeyQuery`. */
	readonly fetchKey: ((reference: Uint8Array) => Promise<Uint8Array>) | undefined;
	readonly members: () => readonly Member[];
	readonly sendQuery: (name: string, payload: Uint8Array, options: QueryOptions) => Promise<QueryResult>;
	/** Returns the address at which other members reach us. */
	readonly self: () => Address;
	/** Returns the default timeout for a query to all members. */
	readonly queryTimeoutMs: () => number;
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Sends and handles Serf's internal queries. Key queries change or list the gossip encryption keys. A conflict query
 * determines which of two nodes with the same name may keep it.
 */
export class InternalQueries {
	readonly #deps: InternalQueryDependencies;

	constructor(deps: InternalQueryDependencies) {
		this.#deps = deps;
	}

	/**
	 * Handles an internal query. Never throws; errors are logged. A `ping` needs no handling here, because it only
	 * requests an ack, which has already been sent.
	 */
	handle(received: QueryReceived): void {
		const { keyring, save, fetchKey, logger, responseSizeBytesMax } = this.#deps;
		const name = received.name.slice(internalPrefix.length);

		if (name === "conflict") this.#respondToConflict(received);
		else if (isKeyOperation(name)) {
			// Leave room for the query response that wraps the payload.
			const sizeBytesMax = responseSizeBytesMax - 128;
			handleKeyQuery(name, received.payload, { keyring: keyring(), save, fetchKey, sizeBytesMax })
				.then((payload) => received.respond(payload))
				.catch((error: unknown) => logger.error(`failed to respond to ${received.name}: ${errorMessage(error)}`));
		} else if (name !== "ping") logger.warn(`unhandled internal query '${received.name}'`);
	}

	/**
	 * Sends a key query. Resolves when every member has responded or the query times out. Because packets can be lost,
	 * the query is resent after half of the timeout to members that have not responded. Members for which `ignores`
	 * returns true are not counted.
	 */
	async keys(operation: KeyOperation, key: Uint8Array | undefined, options: KeyQueryOptions): Promise<KeyReport> {
		const { ignores = () => false } = options;
		const { clock, logger, sendQuery } = this.#deps;

		const expected = this.#deps
			.members()
			.flatMap(({ status, name }) => (status === "alive" && !ignores(name) ? [name] : []));
		const missing = new Set(expected);
		const replies = new Map<string, QueryReply>();

		let onAllResponded: () => void = () => undefined;
		const allResponded = new Promise<void>((resolve) => {
			onAllResponded = resolve;
		});
		const onResponse = (reply: QueryReply) => {
			if (ignores(reply.from) || replies.has(reply.from)) return;
			replies.set(reply.from, reply);
			missing.delete(reply.from);
			if (replies.size >= expected.length) onAllResponded();
		};

		const name = `${internalPrefix}${operation}`;
		const payload = key === undefined ? new Uint8Array() : encodeKeyRequest(key);
		const timeoutMs = options.timeoutMs ?? this.#deps.queryTimeoutMs();
		const retryTimer = clock.after(timeoutMs / 2, () => {
			const nodes = [...missing].slice(0, retriedMembersMax);
			sendQuery(name, payload, { ...options, nodes, onResponse, timeoutMs: timeoutMs / 2 }).catch((error: unknown) =>
				logger.warn(`failed to retry query ${name}: ${errorMessage(error)}`),
			);
		});

		try {
			await Promise.race([sendQuery(name, payload, { ...options, onResponse, timeoutMs }), allResponded]);
		} finally {
			retryTimer.cancel();
		}

		if (missing.size > 0)
			logger.warn(`no response to ${name} from ${[...missing].slice(0, retriedMembersMax).join(", ")}`);
		return buildKeyReport(expected.length, [...replies.values()]);
	}

	/**
	 * Resolves a name conflict by querying all members. Returns whether a majority of those that respond associate our
	 * name with our address. Returns true if the query fails, so that the node keeps running.
	 */
	async winsNameConflict(): Promise<boolean> {
		const { sendQuery, name, self, logger } = this.#deps;
		try {
			const { responses } = await sendQuery(`${internalPrefix}conflict`, new TextEncoder().encode(name), {});

			const address = self();
			const votesForUs = responses.filter(({ payload }) => {
				if (payload[0] !== serfType.conflictResponse) return false;
				const { Addr, Port } = decode(conflictResponse, payload, 1);
				return hostFromBytes(Addr) === address.host && Port === address.port;
			}).length;
			return votesForUs >= Math.floor(responses.length / 2) + 1;
		} catch (error) {
			logger.error(`name conflict query failed: ${errorMessage(error)}`);
			return true;
		}
	}

	/**
	 * Responds to a conflict query with the member that we know by the queried name. A node does not respond to a query
	 * about its own name, because it is a party to the conflict.
	 */
	#respondToConflict(received: QueryReceived): void {
		const name = new TextDecoder().decode(received.payload);
		if (name === this.#deps.name) return;
		const member = this.#deps.members().find((candidate) => candidate.name === name);
		if (member === undefined) return;

		const [ProtocolMin = 0, ProtocolMax = 0, ProtocolCur = 0, DelegateMin = 0, DelegateMax = 0, DelegateCur = 0] =
			member.versions;
		const payload = encode(
			conflictResponse,
			{
				Name: member.name,
				Addr: addressBytes(member.address.host),
				Port: member.address.port,
				Tags: member.tags,
				Status: statusNumbers[member.status],
				ProtocolMin,
				ProtocolMax,
				ProtocolCur,
				DelegateMin,
				DelegateMax,
				DelegateCur,
			},
			serfType.conflictResponse,
		);
		received.respond(payload);
	}
}
