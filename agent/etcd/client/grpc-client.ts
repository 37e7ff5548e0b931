import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { Channel, endpointName } from "./channel.ts";
import { etcdError } from "./errors.ts";
import type {
	CallOptions,
	Comparison,
	EtcdClient,
	EtcdStatus,
	KeyValue,
	Operation,
	Transaction,
	TransactionResult,
	WatchObserver,
	WatchRequest,
} from "./etcd-client.ts";
import { fromGrpcError, isAuthDisabled, isMemberFailure, isTokenRejected } from "./grpc-errors.ts";
import {
	authenticate,
	type EncodedKeyValue,
	leaseGrant,
	leaseKeepAlive,
	leaseRevoke,
	longToNumber,
	type Method,
	status,
	txn,
	type WatchResponse,
	watch,
} from "./messages.ts";
import type { Endpoint, EtcdClientOptions } from "./options.ts";

/** Default timeout of a call. After a timeout, the client switches to the next member. */
const timeoutMsDefault = 1_000;

/** A login takes longer than other calls, because etcd verifies the password with a slow hash. */
const loginTimeoutMs = 5_000;

/** etcd's codes for the fields that a transaction can compare. */
const compareTargets = { createRevision: 1, value: 3 } as const;

/** etcd's type code for a watch event that reports a deletion. */
const deleteEventType = 1;

/** Implements `EtcdClient` with gRPC. Uses one etcd member until a call to it fails, then switches to the next. */
export class GrpcEtcdClient implements EtcdClient {
	readonly #options: EtcdClientOptions;
	#endpointIndex = 0;
	#channel: Channel | undefined;
	/** The auth token from the last login, shared by all calls. Undefined if a new login is needed. */
	#token: Promise<string> | undefined;
	#closed = false;
	/** The functions that end the watches on the current connection. */
	readonly #watches = new Set<(error: Error) => void>();

	constructor(options: EtcdClientOptions) {
		this.#options = options;
	}

	get endpoint(): string {
		return this.#channel?.name ?? "";
	}

	async transact(transaction: Transaction, options?: CallOptions): Promise<TransactionResult> {
		const { compare = [], success, failure = [] } = transaction;
		const request = {
			compare: compare.map(encodeComparison),
			success: success.map(encodeOperation),
			failure: failure.map(encodeOperation),
		};

		const { header, succeeded, responses } = await this.#call(txn, request, options);
		return {
			succeeded,
			revision: longToNumber(header.revision),
			read: responses.map(({ range }) => (range?.kvs ?? []).map(decodeKeyValue)),
		};
	}

	async grantLease(id: number, seconds: number, options?: CallOptions): Promise<number> {
		const { TTL, error } = await this.#call(leaseGrant, { TTL: seconds, ID: id }, options);
		if (error !== "") throw etcdError("ETCD_INVALID", `etcd refused to grant a lease: ${error}`);
		return longToNumber(TTL);
	}

	async renewLease(id: number, options?: CallOptions): Promise<number> {
		return this.#attempt(
			(channel, token) =>
				new Promise<number>((resolve, reject) => {
					const stream = channel.stream(
						leaseKeepAlive,
						{ deadlineMs: this.#deadline(options), token },
						{ received: ({ TTL }) => resolve(longToNumber(TTL)), ended: reject },
					);
					stream.write({ ID: id });
					// End the stream normally instead of cancelling it. etcd counts a cancelled stream as a failed call, which
					// would trigger its standard monitoring alert for failed requests.
					stream.end();
				}),
		);
	}

	async revokeLease(id: number, options?: CallOptions): Promise<void> {
		try {
			await this.#call(leaseRevoke, { ID: id }, options);
		} catch (error) {
			if (!(error instanceof DiscoError && error.message.includes("lease not found"))) throw error;
		}
	}

	watch({ key, rangeEnd, fromRevision }: WatchRequest, observer: WatchObserver): () => void {
		let isOpen = true;
		let cancel = () => {};

		const end = (error: Error) => {
			if (!isOpen) return;
			isOpen = false;
			cancel();
			this.#watches.delete(end);
			observer.ended(error);
		};
		this.#watches.add(end);

		void this.#attempt(async (channel, token) => {
			if (!isOpen) return;
			const stream = channel.stream(
				watch,
				{ token },
				{
					received: (response) => {
						const failure = watchFailure(response, channel.name);
						if (failure !== undefined) {
							if (isTokenRejected(failure)) this.#token = undefined;
							end(failure);
						} else if (response.events.length > 0) observer.changed(response.events.map(decodeChange));
					},
					ended: (error) => {
						this.#failOver(channel, error);
						end(fromGrpcError(error, channel.name));
					},
				},
			);
			cancel = () => stream.cancel();

			// `fragment` makes etcd split large responses, which would otherwise exceed the client's size limit.
			stream.write({ create: { key, rangeEnd, startRevision: fromRevision, fragment: true } });
		}).catch(end);

		return () => {
			isOpen = false;
			cancel();
			this.#watches.delete(end);
		};
	}

	async status(options?: CallOptions): Promise<EtcdStatus> {
		const { version, dbSize, errors } = await this.#call(status, {}, options);
		return {
			version,
			databaseBytes: longToNumber(dbSize),
			hasNoSpace: errors.some((error) => error.includes("NOSPACE")),
		};
	}

	close(): void {
		this.#closed = true;
		this.#disconnect(etcdError("ETCD_UNREACHABLE", "the etcd client is closed"));
	}

	#call<Request, Response>(
		method: Method<Request, Response>,
		request: Request,
		options?: CallOptions,
	): Promise<Response> {
		// The deadline starts after the login, because etcd may need a second to verify the password.
		return this.#attempt((channel, token) =>
			channel.call(method, request, { deadlineMs: this.#deadline(options), token }),
		);
	}

	/**
	 * Runs a call on the current connection. If etcd rejects the auth token, logs in again and retries once, which is
	 * safe because the rejected call was not executed. Converts gRPC errors to those in `errors.ts`.
	 */
	async #attempt<Response>(send: (channel: Channel, token: string) => Promise<Response>): Promise<Response> {
		const channel = this.#getChannel();
		try {
			const cachedToken = this.#token;
			try {
				return await send(channel, await this.#getToken(channel));
			} catch (error) {
				// Logging in again can help only if the rejected token came from an earlier login.
				const canRetry = this.#options.login !== undefined && isTokenRejected(error) && cachedToken !== undefined;
				if (!canRetry) throw error;

				// Another call may already have replaced the token.
				if (this.#token === cachedToken) this.#token = undefined;
				return await send(channel, await this.#getToken(channel));
			}
		} catch (error) {
			if (error instanceof DiscoError) throw error;
			this.#failOver(channel, error);
			throw fromGrpcError(error, channel.name);
		}
	}

	/** Returns the connection to the current member, and creates it if necessary. */
	#getChannel(): Channel {
		if (this.#closed) throw etcdError("ETCD_UNREACHABLE", "the etcd client is closed");

		const { endpoints, tls } = this.#options;
		const endpoint = endpoints[this.#endpointIndex % endpoints.length] as Endpoint;
		try {
			this.#channel ??= new Channel(endpoint, tls?.());
			return this.#channel;
		} catch (error) {
			if (error instanceof DiscoError) throw error;
			throw etcdError("ETCD_REFUSED", `failed to load the TLS files for etcd: ${errorMessage(error)}`, error);
		}
	}

	/** Returns the auth token, and logs in first if necessary. The token is empty if no login is configured. */
	#getToken(channel: Channel): Promise<string> {
		const { login } = this.#options;
		if (login === undefined) return Promise.resolve("");

		if (this.#token === undefined) {
			const token = this.#requestToken(channel, login);
			this.#token = token;
			// Do not cache a failed login.
			token.catch(() => {
				if (this.#token === token) this.#token = undefined;
			});
		}
		return this.#token;
	}

	/** Logs in. The request must not carry the old token, because etcd would reject it. */
	async #requestToken(
		channel: Channel,
		{ user, password }: { readonly user: string; readonly password: () => string },
	): Promise<string> {
		const request = { name: user, password: password() };
		const deadlineMs = this.#deadline({ timeoutMs: loginTimeoutMs });

		try {
			const { token } = await channel.call(authenticate, request, { deadlineMs, token: "" });
			return token;
		} catch (error) {
			if (!isAuthDisabled(error)) throw error;
			this.#options.logger.warn("etcd does not require a login; anyone who can reach it can change the data", { user });
			return "";
		}
	}

	/** Switches to the next member if the error shows that this channel's member has failed. */
	#failOver(channel: Channel, error: unknown): void {
		if (channel !== this.#channel || !isMemberFailure(error)) return;

		const { endpoints, logger } = this.#options;
		this.#endpointIndex = (this.#endpointIndex + 1) % endpoints.length;
		const next = endpointName(endpoints[this.#endpointIndex] as Endpoint);
		logger.debug("etcd is not responding; switching to the next endpoint", { endpoint: channel.name, next });
		this.#disconnect(fromGrpcError(error, channel.name));
	}

	/** Closes the current connection. Its calls continue until their deadlines, but its watches end. */
	#disconnect(error: Error): void {
		this.#channel?.close();
		this.#channel = undefined;
		for (const end of [...this.#watches]) end(error);
	}

	#deadline({ timeoutMs = timeoutMsDefault }: CallOptions = {}): number {
		return this.#options.clock.nowMs() + timeoutMs;
	}
}

function encodeComparison(comparison: Comparison): object {
	return "value" in comparison
		? { target: compareTargets.value, ...comparison }
		: { target: compareTargets.createRevision, ...comparison };
}

function encodeOperation(operation: Operation): object {
	const { type, ...request } = operation;
	if (type === "get") return { range: request };
	return type === "put" ? { put: request } : { deleteRange: request };
}

function decodeKeyValue({ key, value, createRevision, modRevision, lease }: EncodedKeyValue): KeyValue {
	return {
		key,
		value,
		createRevision: longToNumber(createRevision),
		modRevision: longToNumber(modRevision),
		lease: longToNumber(lease),
	};
}

function decodeChange({ type, kv }: WatchResponse["events"][number]) {
	const { key, value, createRevision, modRevision } = decodeKeyValue(kv);
	return { key, value: type === deleteEventType ? undefined : value, createRevision, modRevision };
}

/** Returns the error with which etcd cancelled a watch, or undefined if the watch continues. */
function watchFailure(response: WatchResponse, endpoint: string): DiscoError | undefined {
	const { canceled, cancelReason, compactRevision } = response;
	if (!canceled) return undefined;
	if (longToNumber(compactRevision) > 0)
		return etcdError("ETCD_COMPACTED", `etcd at ${endpoint} has compacted the revisions that a watch needs`);

	const isRefused = /permission|auth/i.test(cancelReason);
	return etcdError(
		isRefused ? "ETCD_REFUSED" : "ETCD_UNREACHABLE",
		`etcd at ${endpoint} ended a watch: ${cancelReason}`,
	);
}
