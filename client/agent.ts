import type {
	AgentCheck,
	AgentCheckRegistration,
	AgentMember,
	AgentService,
	AgentServiceRegistration,
	CheckStatus,
	DnsAnswer,
	DnsQuestionType,
	NotifyResult,
} from "../protocol/api/index.ts";
import type { Standby } from "../protocol/catalog/deployments.ts";
import type { AgentMetrics } from "./agent-metrics.ts";
import { statusError } from "./errors.ts";
import { streamLines } from "./http/lines.ts";
import { callOptions, parseJson, type ReadOptions, read, readOptional, readResponse } from "./http/read.ts";
import { type CallOptions, type QueryValue, type Requester, v1 } from "./http/request.ts";
import { openStream } from "./http/stream.ts";
import { write, writeJson } from "./http/write.ts";

/** The response of `/v1/agent/self`. */
export interface AgentSelf {
	readonly Config: {
		readonly Datacenter: string;
		readonly NodeName: string;
		readonly NodeID: string;
		readonly Server: boolean;
		readonly Version: string;
		readonly Revision: string;
		readonly [field: string]: unknown;
	};
	readonly Member: AgentMember;
	readonly Meta: Readonly<Record<string, string>> | null;
	readonly Stats?: Readonly<Record<string, Readonly<Record<string, string>>>>;
	readonly Coord?: unknown;
	readonly DebugConfig?: Readonly<Record<string, unknown>>;
}

/** The response of `/v1/agent/version`. */
export interface AgentVersion {
	readonly SHA: string;
	readonly BuildDate: string;
	/** The version number, such as `1.14.4`. */
	readonly HumanVersion: string;
	readonly FIPS: string;
}

/** One of the agent's certificates, with its remaining validity. */
export interface AgentCertificate {
	readonly id: string;
	readonly name: string;
	readonly subject: string;
	readonly issuer: string;
	/** The expiry time, in RFC 3339 format. */
	readonly not_after: string;
	readonly days_remaining: number;
	readonly severity: "CRITICAL" | "WARNING" | "INFO";
	readonly [field: string]: unknown;
}

/** A service instance of this agent with its checks. */
export interface AgentServiceHealth {
	readonly AggregatedStatus: CheckStatus | "maintenance";
	readonly Service: AgentService;
	readonly Checks: readonly AgentCheck[];
}

/** A member, and whether it acknowledged a gossip message. */
export interface MemberReachability {
	readonly Name: string;
	readonly Addr: string;
	readonly Port: number;
	/** The gossip status, as in `AgentMember`. Members that have failed or left are not expected to reply. */
	readonly Status: number;
	/** Milliseconds until the acknowledgement arrived, or null if it did not arrive in time. */
	readonly AckMs: number | null;
}

/** The response of `/v1/agent/reachability`. */
export interface AgentReachability {
	readonly Members: readonly MemberReachability[];
	/** Names of agents that replied but are not in the pool. */
	readonly Unknown: readonly string[];
}

/** The tokens that an agent uses itself. */
export type AgentTokenName =
	| "default"
	| "agent"
	| "agent_recovery"
	| "config_file_service_registration"
	| "dns"
	| "replication";

type Filter = CallOptions & { readonly filter?: string };

/** An agent's log levels: the global level, and overrides for modules such as `agent.raft`. */
export interface LogLevels {
	readonly Level: string;
	readonly Modules: Readonly<Record<string, string>>;
}

/** `/v1/agent`: the agent itself, and the services and checks that are registered with it. */
export interface AgentClient {
	self(options?: CallOptions): Promise<AgentSelf>;
	/** Lists the members of the gossip pool; with `wan`, the servers of all datacenters. */
	members(options?: Filter & { readonly wan?: boolean }): Promise<readonly AgentMember[]>;
	/** Returns the agent's version. Consul has supported this since 1.16. */
	version(options?: CallOptions): Promise<AgentVersion>;
	/**
	 * disco only: returns the answer that the agent's DNS server gives for a name. The domain may be omitted, as in
	 * `web.service`.
	 */
	dnsAnswer(name: string, options?: CallOptions & { readonly type?: DnsQuestionType }): Promise<DnsAnswer>;
	/** Returns the agent's services by ID. */
	services(options?: Filter): Promise<Readonly<Record<string, AgentService>>>;
	/** Returns one of this agent's services, or undefined if no service has this ID. */
	service(id: string, options?: CallOptions): Promise<AgentService | undefined>;
	/** Returns this agent's instances of a service, each with its worst check status. */
	serviceHealth(name: string, options?: CallOptions): Promise<readonly AgentServiceHealth[]>;
	/** Returns one instance with its worst check status, or undefined if the agent does not have it. */
	instanceHealth(id: string, options?: CallOptions): Promise<AgentServiceHealth | undefined>;
	/** Returns the agent's checks by ID. */
	checks(options?: Filter): Promise<Readonly<Record<string, AgentCheck>>>;
	/**
	 * Registers a service, or replaces the one with the same ID. `replaceExistingChecks` removes any existing checks of
	 * the service that are not in the registration. Registrations with the same `container` keep the weight and the
	 * maintenance that an operator has set, even across a deregistration.
	 */
	registerService(
		registration: AgentServiceRegistration,
		options?: CallOptions & { readonly replaceExistingChecks?: boolean; readonly container?: string | undefined },
	): Promise<void>;
	deregisterService(id: string, options?: CallOptions): Promise<void>;
	registerCheck(registration: AgentCheckRegistration, options?: CallOptions): Promise<void>;
	deregisterCheck(id: string, options?: CallOptions): Promise<void>;
	/** Reports that a TTL check passes; `warnCheck` and `failCheck` report the other results. */
	passCheck(id: string, options?: CallOptions & { readonly note?: string }): Promise<void>;
	warnCheck(id: string, options?: CallOptions & { readonly note?: string }): Promise<void>;
	failCheck(id: string, options?: CallOptions & { readonly note?: string }): Promise<void>;
	/** Reports the result of a TTL check together with its output, which can be longer than a note. */
	updateCheck(
		id: string,
		update: { readonly status: CheckStatus; readonly output?: string },
		options?: CallOptions,
	): Promise<void>;
	/** Enables or disables maintenance mode for the node and all its services. */
	maintenance(enabled: boolean, options?: CallOptions & { readonly reason?: string }): Promise<void>;
	serviceMaintenance(id: string, enabled: boolean, options?: CallOptions & { readonly reason?: string }): Promise<void>;
	/**
	 * disco only: gracefully takes an instance out of service. It gets no new clients for `forMs` (default: 10 s) and
	 * then becomes critical.
	 */
	drain(id: string, options?: CallOptions & { readonly forMs?: number }): Promise<void>;
	/** disco only: starts, renews or ends a standby, in which new containers are registered in maintenance. */
	setStandby(standby: Standby, enable: boolean, options?: CallOptions): Promise<void>;
	/**
	 * disco only: sends a gossip message to all members and reports which of them reply within `forMs`. The default
	 * depends on the size of the pool: 3.2 s for up to nine members. With `wan`, the message goes to the servers of all
	 * datacenters.
	 */
	reachability(
		options?: CallOptions & { readonly forMs?: number | undefined; readonly wan?: boolean },
	): Promise<AgentReachability>;
	/** Returns information about the machine: memory, CPUs, disk and operating system. */
	host(options?: CallOptions): Promise<Readonly<Record<string, unknown>>>;
	/** Returns the metrics for the last ten seconds. */
	metrics(options?: CallOptions): Promise<AgentMetrics>;
	/** Lists the agent's own certificates with their remaining validity. Consul has supported this since 2.0. */
	certificates(options?: CallOptions): Promise<readonly AgentCertificate[]>;
	/**
	 * Returns the metrics in Prometheus' text format. This requires `telemetry { prometheus_retention_time }` in the
	 * agent's configuration.
	 */
	metricsText(options?: CallOptions): Promise<string>;
	/** Follows the agent's log line by line until you leave the loop or abort `signal`. */
	monitor(
		options?: CallOptions & { readonly level?: string; readonly json?: boolean },
	): AsyncGenerator<string, void, undefined>;
	/** disco only: returns the agent's log levels. */
	logLevels(options?: CallOptions): Promise<LogLevels>;
	/**
	 * disco only: changes the given log levels until the next reload or restart. An empty string removes a module's
	 * level.
	 */
	setLogLevels(levels: Partial<LogLevels>, options?: CallOptions): Promise<LogLevels>;
	/** disco only: sends a sample message to the receivers in the agent's `DISCO_NOTIFY`. */
	notifyTest(options?: CallOptions): Promise<readonly NotifyResult[]>;
	/** Sets a token that the agent uses itself. */
	setToken(name: AgentTokenName, token: string, options?: CallOptions): Promise<void>;
	/** Makes the agent reload its configuration files. */
	reload(options?: CallOptions): Promise<void>;
	/** Makes the agent leave its cluster and stop. */
	leave(options?: CallOptions): Promise<void>;
	forceLeave(node: string, options?: CallOptions & { readonly prune?: boolean; readonly wan?: boolean }): Promise<void>;
	join(address: string, options?: CallOptions & { readonly wan?: boolean }): Promise<void>;
}

export function createAgentClient(requester: Requester): AgentClient {
	const put = (
		path: string,
		options?: CallOptions,
		content: { readonly json?: unknown; readonly query?: Readonly<Record<string, QueryValue>> } = {},
	) => write(requester, path, options, content);
	const get = async <T>(path: string, options: ReadOptions = {}, query: Readonly<Record<string, QueryValue>> = {}) =>
		(await read<T>(requester, path, options, query)).value;

	/**
	 * Reads a health endpoint. Its status code reflects the worst check (200 for passing, 429 for warning, 503 for
	 * critical), so none of these is an error. Returns undefined if the service or instance does not exist.
	 */
	async function readHealth<T>(path: string, options: CallOptions = {}): Promise<T | undefined> {
		const response = await requester.request({ path, ...callOptions(options) });
		if (![200, 404, 429, 503].includes(response.status)) throw statusError(requester.address, "GET", path, response);
		return response.status === 404 ? undefined : parseJson<T>(response.body.toString("utf8"), path);
	}

	return {
		self: (options) => get(v1("agent", "self"), options),
		version: (options) => get(v1("agent", "version"), options),
		dnsAnswer: (name, options) => get(v1("disco", "dns", name), options, { type: options?.type }),
		certificates: async (options) =>
			(
				await get<{ readonly certificates: readonly AgentCertificate[] }>(
					v1("agent", "metrics", "certificates"),
					options,
				)
			).certificates,
		members: (options) =>
			// Client agents return `null` for the WAN pool.
			get<readonly AgentMember[] | null>(v1("agent", "members"), options, {
				wan: options?.wan === true ? "1" : undefined,
			}).then((members) => members ?? []),
		services: (options) => get(v1("agent", "services"), options),
		service: async (id, options) =>
			(await readOptional<AgentService>(requester, v1("agent", "service", id), options)).value,
		serviceHealth: async (name, options) =>
			(await readHealth<readonly AgentServiceHealth[] | null>(
				v1("agent", "health", "service", "name", name),
				options,
			)) ?? [],
		instanceHealth: (id, options) => readHealth(v1("agent", "health", "service", "id", id), options),
		checks: (options) => get(v1("agent", "checks"), options),
		registerService: (registration, options) =>
			put(v1("agent", "service", "register"), options, {
				json: registration,
				query: {
					"replace-existing-checks": options?.replaceExistingChecks === true ? "true" : undefined,
					container: options?.container,
				},
			}),
		deregisterService: (id, options) => put(v1("agent", "service", "deregister", id), options),
		registerCheck: (registration, options) => put(v1("agent", "check", "register"), options, { json: registration }),
		deregisterCheck: (id, options) => put(v1("agent", "check", "deregister", id), options),
		passCheck: (id, options) => put(v1("agent", "check", "pass", id), options, { query: { note: options?.note } }),
		warnCheck: (id, options) => put(v1("agent", "check", "warn", id), options, { query: { note: options?.note } }),
		failCheck: (id, options) => put(v1("agent", "check", "fail", id), options, { query: { note: options?.note } }),
		updateCheck: (id, update, options) =>
			put(v1("agent", "check", "update", id), options, {
				json: { Status: update.status, Output: update.output ?? "" },
			}),
		maintenance: (enabled, options) =>
			put(v1("agent", "maintenance"), options, { query: { enable: String(enabled), reason: options?.reason } }),
		serviceMaintenance: (id, enabled, options) =>
			put(v1("agent", "service", "maintenance", id), options, {
				query: { enable: String(enabled), reason: options?.reason },
			}),
		drain: (id, options) =>
			put(v1("agent", "service", "drain", id), options, {
				query: { for: options?.forMs === undefined ? undefined : `${options.forMs}ms` },
			}),
		setStandby: ({ Service, Name: containers, Except: except }, enable, options) =>
			put(v1("disco", "standby", Service), options, { query: { enable: String(enable), containers, except } }),
		reachability: (options = {}) =>
			get(
				v1("agent", "reachability"),
				// The agent responds only after it has waited `forMs` for replies, so the request's timeout must be longer.
				{ ...options, timeoutMs: options.timeoutMs ?? (options.forMs ?? 0) + 60_000 },
				{
					timeout: options.forMs === undefined ? undefined : `${options.forMs}ms`,
					wan: options.wan === true ? "1" : undefined,
				},
			),
		host: (options) => get(v1("agent", "host"), options),
		metrics: (options) => get(v1("agent", "metrics"), options),
		async metricsText(options = {}) {
			const response = await readResponse(requester, v1("agent", "metrics"), options, { format: "prometheus" });
			return response.body.toString("utf8");
		},
		monitor: (options) =>
			streamLines(() =>
				openStream(requester, v1("agent", "monitor"), options, { loglevel: options?.level, logjson: options?.json }),
			),
		logLevels: (options) => get(v1("disco", "log-level"), options),
		setLogLevels: (levels, options) => writeJson(requester, v1("disco", "log-level"), options, { json: levels }),
		notifyTest: (options) => writeJson(requester, v1("disco", "notify", "test"), options, {}),
		setToken: (name, token, options) => put(v1("agent", "token", name), options, { json: { Token: token } }),
		reload: (options) => put(v1("agent", "reload"), options),
		leave: (options) => put(v1("agent", "leave"), options),
		forceLeave: (node, options) =>
			put(v1("agent", "force-leave", node), options, { query: { prune: options?.prune, wan: options?.wan } }),
		join: (address, options) =>
			put(v1("agent", "join", address), options, { query: { wan: options?.wan === true ? "1" : undefined } }),
	};
}
