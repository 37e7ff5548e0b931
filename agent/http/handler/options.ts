import type { DnsAnswer, DnsQuestionType, NotifyResult, Verdict } from "../../../lib/api/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Metrics } from "../../../lib/metrics/index.ts";
import type { SocketPermissions } from "../../../lib/node/index.ts";
import type { TlsFiles } from "../../../lib/tls/index.ts";
import type { HttpSettings, UiMetricsConfig } from "../../config/index.ts";
import type { ConsumerLog } from "../../datacenter/index.ts";
import type { ChangeListener, Endpoints, Explain, GuardedEndpoints } from "../../endpoints/index.ts";
import type { AgentTokens, LocalAgent, MemberPool } from "../../local/index.ts";
import type { Authorizer, PermissionsSource } from "../../security/policy/index.ts";
import type { FairQueue } from "../../util/fair-queue/index.ts";
import type { RecordWrite } from "./write-event.ts";

/** An address to listen on, for HTTP or (`secure`) HTTPS. Port 0 selects a free port. `path` is a Unix socket with its owner and mode. */
export type HttpListenAddress =
	| {
			readonly host: string;
			readonly port: number;
			readonly secure?: true;
			readonly admits?: (client: string) => boolean;
	  }
	| ({ readonly path: string; readonly secure?: true } & SocketPermissions);

/** The TLS settings for `secure` addresses. */
export interface HttpTls {
	readonly files: TlsFiles;
	/** Whether to accept only clients with a certificate from the authority in `files`. */
	readonly verifyIncoming: boolean;
	/** A connection whose TLS handshake takes longer is closed. */
	readonly handshakeTimeoutMs: number;
}

/** The configuration of the API. Absent fields of `HttpSettings` have the defaults of the configuration. */
export interface HttpConfig extends Partial<HttpSettings> {
	readonly listen: readonly HttpListenAddress[];
	readonly nodeName: string;
	readonly datacenter: string;
	/** Whether every JSON answer is indented and ends with a newline, as in dev mode. */
	readonly pretty: boolean;
	/** Whether checks that run a command may be registered. Otherwise they are refused with 500, as in Consul. */
	readonly scriptChecks: boolean;
	/** Whether to accept only what Consul accepts (`-compat`): no registration envelope, and no `script`. */
	readonly compat: boolean;
	/** Returns whether a secret is the token that `disco cluster join` has stored for the commands on this machine. */
	readonly isMachineToken?: (secret: string) => boolean;
	/** Value of the header `X-Consul-Default-ACL-Policy` (default: `allow`). */
	readonly defaultAclPolicy?: "allow" | "deny";
}

/** The metrics that `/v1/agent/metrics` shows. The API counts its own requests there, too. */
export interface MetricsOptions {
	readonly metrics: Metrics;
	/** Prefix of every metric's name (`telemetry.metrics_prefix`). */
	readonly prefix: string;
	/** Host name in the names of gauges, or empty if they have none (`telemetry.disable_hostname`). */
	readonly gaugeHost: string;
	/** Returns whether to show a metric, given its full name without the host (default: all are shown). */
	readonly isShown?: (name: string) => boolean;
	/** Whether Prometheus' format is available (`telemetry.prometheus_retention_time` above 0). Otherwise, requests for it get a 415. */
	readonly prometheus: boolean;
}

export interface UiOptions {
	/** The folder with the built files (`dist/ui`). They are read when the UI is opened for the first time. */
	readonly dir: string;
	/** Set if it is a folder of the user's (`ui_config.dir`): what its page may show in addition. */
	readonly users?: { readonly primaryDatacenter: string };
	/** Path of the pages, with a slash at both ends: `/ui/`. */
	readonly contentPath: string;
	/** Templates of links to dashboards: `service`, `instance`, `node` (`ui_config.dashboard_url_templates`). */
	readonly dashboards?: Readonly<Record<string, string>>;
	/** Whether the pages offer no writes (`ui_config.read_only`; default: false). */
	readonly isReadOnly?: boolean;
	/** How the pages read metrics (default: not at all). */
	readonly metrics?: UiMetricsConfig;
}

/** Answers a question as the agent's DNS server does, with the rights of a token. The domain may be missing from the name. */
export type DnsLookup = (name: string, type: DnsQuestionType, token: string) => Promise<DnsAnswer>;

/** Makes the verdict from what a token may see. Fails only if another datacenter does not answer. */
export type Judge = (question: {
	readonly endpoints: Endpoints;
	readonly token: string;
	readonly permissions: Authorizer;
	readonly mayReadAgent: boolean;
	/** Empty for the agent's own datacenter. */
	readonly datacenter: string;
	/** How far the agent's clock is ahead of the caller's. */
	readonly clockAheadMs?: number | undefined;
	readonly withRoutes?: boolean;
}) => Promise<Verdict>;

/** Lets a server cache answers, and share them between clients. */
export interface CacheOptions {
	readonly store: {
		/** Counts the changes that `listen` reports. */
		readonly changes: number;
		/** Calls `listener` with each change of the state, until another one or undefined replaces it. */
		listen(listener: ChangeListener | undefined): void;
	};
	/** Returns whether this server may answer reads in the default consistency mode. */
	readonly mayAnswer: () => boolean;
	/** Calls `changed` immediately when the result of `mayAnswer` changes. */
	readonly onLeadership: (changed: () => void) => void;
	/** Returns whether the rights of a token last until an ACL table changes. Others can expire, or come from another datacenter. */
	readonly hasLastingPermissions: (token: string) => boolean;
}

/** Gives this agent an identity in its cluster, which was open before, and logs in its operator. */
export interface ClusterActions {
	/** Creates the authority of the cluster. `authority` is one that is in use already (PEM). */
	secure(request: {
		readonly managementToken: string;
		readonly authority: { readonly certificate: string; readonly privateKey: string } | undefined;
	}): Promise<void>;
	join(token: string): Promise<void>;
	/** Returns a management token to a caller that has proved its access to this server's data directory. */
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
	/** The gossip pool, for joining, leaving and gossip keys. Without it, the agent has no other members. */
	readonly pool?: MemberPool | undefined;
	/** Finds the rights of the requests' tokens. Without it (ACLs off), everything is allowed. It may change, so do not store it. */
	readonly permissions?: PermissionsSource | undefined;
	/** The agent's own tokens, of which one is used for requests without a token (default: the agent has none). */
	readonly tokens?: AgentTokens;
	/** Returns the body of `GET /v1/agent/self`, with the API's names of fields. */
	readonly self: () => object;
	/** Called for `PUT /v1/agent/reload`. It resolves when the configuration was read again. The text of an error is answered with 500. */
	readonly reload: () => Promise<void>;
	/** Called for `PUT /v1/agent/leave`. It resolves when the agent has left the cluster; the agent stops after the answer was sent. */
	readonly leave: () => Promise<void>;
	/** Absent if the agent cannot have an identity. */
	readonly cluster?: ClusterActions;
	/** The web UI. Without it, `/` and `/ui/` answer 404. */
	readonly ui?: UiOptions | undefined;
	/** Without it, `/v1/disco/dns` answers no question. */
	readonly dnsLookup?: DnsLookup;
	/** Without it, `/v1/disco/verdict` answers 404. */
	readonly judge?: Judge | undefined;
	/** Sends a sample to the receivers of `DISCO_NOTIFY`; undefined without any. */
	readonly sendSample?: (() => Promise<readonly NotifyResult[]>) | undefined;
	/** Returns the body of `GET /v1/disco/dev`, which the web UI shows. Absent outside of `disco dev`. */
	readonly devStatus?: (() => unknown) | undefined;
	/** Without it, `/v1/agent/metrics` is empty. */
	readonly metrics?: MetricsOptions;
	/** Without it, each answer is made again. */
	readonly cache?: CacheOptions | undefined;
	/** Decides when requests run (default: a queue for HTTP alone). */
	readonly queue?: FairQueue;
	/** Records the programs that wait for changes. Without it, nothing is recorded. */
	readonly consumers?: ConsumerLog | undefined;
	/** Receives a description of each write. Without it, writes are not recorded. */
	readonly audit?: RecordWrite | undefined;
	readonly logger: Logger;
	readonly clock: Clock;
}

export interface HttpServer {
	/**
	 * Listens on all addresses and returns them with the ports that were assigned. Fails with `ADDRESS_IN_USE` or `ADDRESS_NOT_AVAILABLE`,
	 * and then listens on none of them.
	 */
	start(): Promise<readonly HttpListenAddress[]>;
	/** Explains requests for client agents, as `POST /v1/acl/explain` does. */
	readonly explain: Explain;
	/** Uses other TLS settings for new connections. Existing connections keep theirs. */
	replaceTls(tls: HttpTls): void;
	/**
	 * Ends waiting blocking queries, waits up to a second for answers in progress, and then closes all connections. It can be called
	 * repeatedly.
	 */
	close(): Promise<void>;
}
