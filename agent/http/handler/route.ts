import type { IncomingHttpHeaders } from "node:http";
import type { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Decoder, ParsedBody } from "../../../lib/json/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { ToolLog } from "../../datacenter/index.ts";
import type { EndSignal, GuardedEndpoints, WatchSet } from "../../endpoints/index.ts";
import type { LocalAgent, MemberPool } from "../../local/index.ts";
import type { MethodName } from "../../security/authorization/index.ts";
import type { Authorizer, Permission, TokenPermissions } from "../../security/policy/index.ts";
import type { ClientRates } from "../../util/client-rates.ts";
import type { Description } from "./description.ts";
import type { HttpConfig, HttpServerOptions } from "./options.ts";
import type { Query } from "./query-string.ts";
import type { Reply } from "./reply.ts";

/**
 * One path and its methods. A path that ends with a slash matches everything below it; any other path must match
 * exactly.
 */
export interface Route {
	readonly path: string;
	readonly methods: Readonly<Partial<Record<Method, Operation>>>;
	/** Describes the methods in the OpenAPI document. Methods that reject every request have no description. */
	readonly about?: Readonly<Partial<Record<Method, Description>>>;
	/** Maximum size of the body in bytes. Larger bodies are rejected with 413. */
	readonly bodyBytesMax?: number;
	/** Whether the body may be large. `body` is then empty, and the handler reads `bodyStream` piece by piece. */
	readonly streamsBody?: boolean;
	/**
	 * Set for routes whose reads may be cached and shared between clients (see `cache/`). Their request and response
	 * bodies cannot be streamed.
	 */
	readonly isCacheable?: true;
	/**
	 * Replaces the default response to methods that are not in `methods`. It is for routes on which Consul deviates from
	 * that default.
	 */
	readonly otherMethod?: (method: string, item: string) => Reply;
}

export type Method = "GET" | "PUT" | "POST" | "DELETE";

/** One HTTP method of a route. A `guarded` operation must list the endpoint methods that it calls. */
export type Operation = OperationBase &
	(
		| { readonly permission: "guarded"; readonly calls: readonly MethodName[] }
		| { readonly permission: Exclude<OperationBase["permission"], "guarded"> }
	);

interface OperationBase {
	/**
	 * How the request is authorized:
	 *
	 * - `open`: no permission is needed.
	 * - `guarded`: the handler calls the datacenter's endpoints, and they check the token.
	 * - `filtered`: the handler checks permissions itself, and omits what the token may not read.
	 * - A permission: it is checked before the handler runs, and the response is 403 if the token lacks it. `of` returns
	 *   the name of the key, service or node to check it for. If `of` returns undefined, for example because that object
	 *   does not exist, no permission is needed.
	 */
	readonly permission:
		| "open"
		| "guarded"
		| "filtered"
		| (Permission & { readonly of: (request: ApiRequest, context: Context) => string | undefined });
	/** The methods of the datacenter's endpoints that the handler may call. A test fails if it calls any others. */
	readonly calls?: readonly MethodName[];
	readonly handle: (request: ApiRequest, context: Context) => Reply | Promise<Reply>;
	/**
	 * The decoder of the request's JSON body, if it has one. The OpenAPI document derives the body's schema from it. If
	 * it is set, large bodies are parsed in time slices before the handler runs.
	 */
	readonly body?: Decoder<unknown> | undefined;
}

/** A request as handlers see it. */
export interface ApiRequest {
	/** For a prefix route, the decoded remainder of the path, such as a key or a service name. */
	readonly item: string;
	/** Path and query exactly as received. */
	readonly url: string;
	readonly query: Query;
	readonly headers: IncomingHttpHeaders;
	/** Empty if the request has no body, or if the route streams it. */
	readonly body: Uint8Array;
	/**
	 * The parsed JSON body, if it was too large for the handler to parse without blocking the event loop. Read it through
	 * `jsonBody`.
	 */
	readonly parsedBody?: ParsedBody | undefined;
	/** The body as it arrives, for routes that stream it. */
	readonly bodyStream: AsyncIterable<Uint8Array>;
	/**
	 * Returns the client's IP address: the one in `X-Forwarded-For` if a proxy added it, otherwise that of the
	 * connection.
	 */
	readonly clientAddress: () => string;
	/** Returns the IP address of the connection, which the client cannot choose. */
	readonly connectionAddress: () => string;
	/** The request's token, or else the agent's default token. Empty for the anonymous token. */
	readonly token: string;
	/**
	 * The token that the client sent, without falling back to the agent's default token. Registrations store this one, so
	 * that a registration without a token keeps following the default token when that changes.
	 */
	readonly explicitToken: string;
	/** The token's permissions. Only available to operations whose permission is neither `open` nor `guarded`. */
	readonly caller: TokenPermissions;
	/**
	 * Looks up the token's permissions again and repeats the operation's permission check, failing with the same errors.
	 * Handlers call it after a wait and before they send anything, because the token may have been revoked in the
	 * meantime.
	 */
	readonly reauthorize: () => Promise<void>;
	/** Shorthand for `caller.permissions`. */
	readonly authorizer: Authorizer;
	/** The configured limits for reads. */
	readonly readLimits: ReadLimits;
	/** Collects the parts of the state that the response depends on. Set only if the response may be cached. */
	readonly watchSet?: WatchSet | undefined;
	/**
	 * Returns a signal that is aborted when the client disconnects or the server closes. The signal is created on first
	 * use. The end of the client's input aborts it too, unless the work has a short time limit and `endsByItself`.
	 */
	readonly signal: (options?: { readonly endsByItself: true }) => EndSignal;
}

/** How long blocking queries wait, and whether `?cached` has an effect. */
export interface ReadLimits {
	readonly waitDefaultMs: number;
	readonly waitMaxMs: number;
	readonly useCache: boolean;
}

/** The certificates (PEM) that this agent presents to others. Undefined without TLS. */
export interface OwnCertificates {
	readonly rpc: string | undefined;
	readonly https: string | undefined;
}

/** The parts of the agent that handlers use. */
export interface Context {
	readonly config: HttpConfig;
	readonly endpoints: GuardedEndpoints;
	readonly local: LocalAgent;
	readonly pool: MemberPool | undefined;
	/** Returns the body of `GET /v1/agent/self`. */
	readonly self: HttpServerOptions["self"];
	readonly reload: HttpServerOptions["reload"];
	readonly cluster: HttpServerOptions["cluster"];
	readonly ownCertificates: () => OwnCertificates;
	/** The requests that were made with `?cached`, for the `X-Cache` header. */
	readonly cachedRequests: BoundedMap<string, true>;
	/** Rate-limits each client's failed logins. */
	readonly logins: ClientRates;
	/** Records the programs that depend on this agent's data. Absent with `-compat`. */
	readonly toolLog: ToolLog | undefined;
	readonly logger: Logger;
	readonly clock: HttpServerOptions["clock"];
}
