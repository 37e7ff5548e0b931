import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Metrics } from "../../../lib/metrics/index.ts";
import type { SocketPermissions } from "../../../lib/node/index.ts";
import type { TlsFiles } from "../../../lib/tls/index.ts";
import type { ClusterStatus, DnsAnswer, DnsQuestionType, NotifyResult, Tool } from "../../../protocol/api/index.ts";
import type { HttpSettings, UiMetricsConfig } from "../../config/index.ts";
import type { ToolLog } from "../../datacenter/index.ts";
import type { ChangeListener, Endpoints, EndSignal, Explain, GuardedEndpoints, Result } from "../../endpoints/index.ts";
import type { AgentTokens, LocalAgent, MemberPool } from "../../local/index.ts";
import type { Authorizer, PermissionsSource } from "../../security/policy/index.ts";
import type { FairQueue } from "../../util/fair-queue/index.ts";
import type { RecordWrite } from "./write-event.ts";

/**
 * An address to listen on for HTTP, or for HTTPS if `secure` is set. It is either a TCP address, where port 0 selects a
 * free port, or the `path` of a Unix socket together with its owner and mode.
 */
export type HttpListenAddress =
	| {
			readonly host: string;
			readonly port: number;
			readonly secure?: true;
			/** Returns whether to accept connections from this client IP address (default: all are accepted). */
			readonly admits?: (client: string) => boolean;
	  }
	| ({ readonly path: string; readonly secure?: true } & SocketPermissions);

/** The TLS settings for `secure` addresses. */
export interface HttpTls {
	readonly files: TlsFiles;
	/** Whether to accept only clients with a certificate from the CA in `files`. */
	readonly verifyIncoming: boolean;
	/** A connection whose TLS handshake takes longer is closed. */
	readonly handshakeTimeoutMs: number;
}

/** The configuration of the API. Omitted fields of `HttpSettings` take their default values. */
export interface HttpConfig extends Partial<HttpSettings> {
	readonly listen: readonly HttpListenAddress[];
	readonly nodeName: string;
	readonly datacenter: string;
	/** Whether every JSON response is indented and ends with a newline, as in dev mode. */
	readonly pretty: boolean;
	/** Whether the agent runs with `-dev`, so that no other server can join it. */
	readonly isInMemory?: boolean;
	/** Whether checks that run a command may be registered. Otherwise they are rejected with 500, as in Consul. */
	readonly scriptChecks: boolean;
	/**
	 * Whether to behave exactly like Consul (`-compat`). For example, disco's additional endpoints and its lenient forms
	 * of registration are then unavailable.
	 */
	readonly compat: boolean;
	/** Returns whether a secret is the token that `disco cluster join` stored for CLI commands on this machine. */
	readonly isMachineToken?: (secret: string) => boolean;
	/** Value of the `X-Consul-Default-ACL-Policy` header (default: `allow`). */
	readonly defaultAclPolicy?: "allow" | "deny";
	/** Whether ACLs are on and really deny by default, which `defaultAclPolicy` alone does not say (default: false). */
	readonly deniesByDefault?: boolean;
	/** Returns whether an address belongs to one of this machine's interfaces. */
	readonly isOwnAddress?: (address: string) => boolean;
}

/** The metrics that `/v1/agent/metrics` shows. The API also records its request durations in them. */
export interface MetricsOptions {
	readonly metrics: Metrics;
	/** Prefix of every metric's name (`telemetry.metrics_prefix`). */
	readonly prefix: string;
	/** The host name to include in gauge names, or empty to omit it (`telemetry.disable_hostname`). */
	readonly gaugeHost: string;
	/** Returns whether to show a metric, given its full name without the host (default: all are shown). */
	readonly isShown?: (name: string) => boolean;
	/**
	 * Whether the Prometheus format is available (`telemetry.prometheus_retention_time` above 0). Otherwise, requests for
	 * it return 415.
	 */
	readonly prometheus: boolean;
}

export interface UiOptions {
	/** The directory with the built files (`dist/ui`). They are read when the UI is first opened. */
	readonly dir: string;
	/**
	 * Set if `dir` holds a custom UI (`ui_config.dir`) instead of disco's. It has additional values for that UI's
	 * `index.html`.
	 */
	readonly custom?: { readonly primaryDatacenter: string };
	/** Base path of the pages, with a slash at both ends, such as `/ui/`. */
	readonly contentPath: string;
	/** URL templates for dashboard links: `service`, `instance`, `node` (`ui_config.dashboard_url_templates`). */
	readonly dashboards?: Readonly<Record<string, string>>;
	/** Whether the UI hides all write actions (`ui_config.read_only`; default: false). */
	readonly isReadOnly?: boolean;
	/** The metrics server that the UI queries for its charts (default: the UI shows no metrics). */
	readonly metrics?: UiMetricsConfig;
}

/**
 * Resolves a name like the agent's DNS server, with the permissions of a token. The domain may be omitted from the
 * name.
 */
export type DnsLookup = (name: string, type: DnsQuestionType, token: string) => Promise<DnsAnswer>;

/**
 * Computes the cluster's status from the data that a token may see. Fails only if another datacenter does not respond.
 */
export type ComputeStatus = (request: {
	readonly endpoints: Endpoints;
	readonly token: string;
	readonly permissions: Authorizer;
	/** Whether the token may also see the problems of this agent itself. */
	readonly mayReadAgent: boolean;
	/** Empty for the agent's own datacenter. */
	readonly datacenter: string;
	/** How far the agent's clock is ahead of the caller's. */
	readonly clockAheadMs?: number | undefined;
	/** Whether to include the balancers' routes in the result. */
	readonly withRoutes?: boolean;
}) => Promise<ClusterStatus>;

/** Reads the current data about routes with the agent's own permissions. */
export interface RouteReader {
	keys(prefix: string, caller: RouteCaller): ReturnType<Endpoints["kv"]["list"]>;
	tools(caller: RouteCaller): Promise<Result<readonly Tool[]>>;
}

interface RouteCaller {
	readonly token: string;
	readonly signal: () => EndSignal;
}

/** Lets a server cache responses and share them between clients. */
export interface CacheOptions {
	readonly store: {
		/** The number of state changes so far. */
		readonly changes: number;
		/** Calls `listener` for each state change, until it is replaced by another listener or by undefined. */
		listen(listener: ChangeListener | undefined): void;
	};
	/** Returns whether this server may serve reads in the default consistency mode. */
	readonly mayServeReads: () => boolean;
	/** Registers `changed` to be called whenever the result of `mayServeReads` changes. */
	readonly onLeadership: (changed: () => void) => void;
	/**
	 * Returns whether a token's permissions stay valid until an ACL table changes. This is false for tokens that can
	 * expire or that come from another datacenter.
	 */
	readonly hasLastingPermissions: (token: string) => boolean;
}

/** The steps that this agent performs while a cluster without TLS and ACLs (an open cluster) is being secured. */
export interface ClusterActions {
	/** Creates the cluster's CA. If `authority` is set, that existing CA (PEM) is used to do so. */
	secure(request: {
		readonly managementToken: string;
		readonly authority: { readonly certificate: string; readonly privateKey: string } | undefined;
	}): Promise<void>;
	/** Uses a join token to obtain this agent's certificate. */
	join(token: string): Promise<void>;
	/** Returns a management token to a caller that has proved that it can access this server's data directory. */
	login(proof: string): Promise<string>;
}

export interface HttpServerOptions {
	readonly config: HttpConfig;
	/** Required if there are `secure` addresses. */
	readonly tls?: HttpTls;
	/** Returns the current certificate (PEM) for connections between agents. */
	readonly rpcCertificate?: () => string | undefined;
	readonly endpoints: GuardedEndpoints;
	readonly local: LocalAgent;
	/** The gossip pool, for joining, leaving and gossip keys. Without it, the agent is the only member of its cluster. */
	readonly pool?: MemberPool | undefined;
	/**
	 * Resolves the permissions of request tokens. Without it (ACLs off), everything is allowed. This property changes
	 * when a running cluster is secured, so read it on every use.
	 */
	readonly permissions?: PermissionsSource | undefined;
	/** The agent's own tokens, one of which is used for requests without a token (default: none). */
	readonly tokens?: AgentTokens;
	/** Returns the body of `GET /v1/agent/self`, using the API's field names. */
	readonly self: () => object;
	/**
	 * Called for `PUT /v1/agent/reload`. Resolves when the configuration has been reloaded. An error's message is
	 * returned with status 500.
	 */
	readonly reload: () => Promise<void>;
	/**
	 * Called for `PUT /v1/agent/leave`. Resolves when the agent has left the cluster; the agent stops once the response
	 * has been sent.
	 */
	readonly leave: () => Promise<void>;
	/** Absent if the agent has no persistent state, and therefore cannot store a certificate. */
	readonly cluster?: ClusterActions;
	/** The web UI. Without it, `/` and `/ui/` return 404. */
	readonly ui?: UiOptions | undefined;
	/** Serves `/v1/disco/dns`. Without it, that endpoint rejects all lookups. */
	readonly dnsLookup?: DnsLookup;
	/** Computes the cluster's status for `/v1/disco/verdict`. Without it, that endpoint returns 404. */
	readonly computeStatus?: ComputeStatus | undefined;
	/** Serves `/v1/disco/domains`. Without it, that endpoint returns 404. */
	readonly routeReader?: RouteReader | undefined;
	/** Sends a sample notification to the receivers in `DISCO_NOTIFY`. Undefined if there are none. */
	readonly sendSample?: (() => Promise<readonly NotifyResult[]>) | undefined;
	/** Returns the body of `GET /v1/disco/dev`, which the web UI shows. Absent outside of `disco dev`. */
	readonly devStatus?: (() => unknown) | undefined;
	/** Without it, `/v1/agent/metrics` is empty. */
	readonly metrics?: MetricsOptions;
	/** Enables the response cache. Without it, every response is computed from scratch. */
	readonly cache?: CacheOptions | undefined;
	/** Decides when requests run if the agent is busy (default: a separate queue for HTTP requests). */
	readonly queue?: FairQueue;
	/** Records the programs that wait for changes. Without it, nothing is recorded. */
	readonly toolLog?: ToolLog | undefined;
	/** Receives a description of each write. Without it, writes are not recorded. */
	readonly audit?: RecordWrite | undefined;
	readonly logger: Logger;
	readonly clock: Clock;
}

export interface HttpServer {
	/**
	 * Listens on all addresses and returns them with the ports that were assigned. If one address fails (`ADDRESS_IN_USE`
	 * or `ADDRESS_NOT_AVAILABLE`), the others are closed again.
	 */
	start(): Promise<readonly HttpListenAddress[]>;
	/**
	 * Explains which ACL rules allow or deny a request, as `POST /v1/acl/explain` does. Client agents call this over RPC.
	 */
	readonly explain: Explain;
	/** Replaces the TLS settings for new connections. Existing connections keep theirs. */
	replaceTls(tls: HttpTls): void;
	/**
	 * Ends waiting blocking queries, waits up to a second for responses in progress, and then closes all connections.
	 * Idempotent.
	 */
	close(): Promise<void>;
}
