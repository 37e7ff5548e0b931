import { allowedHosts, corsAllowedHosts } from "./allowed-hosts.ts";
import { normalizeDomain } from "./dns.ts";
import type { Fragment } from "./keys.ts";
import { responseHeaders } from "./response-headers.ts";

/** The settings of the HTTP API from `http_config`, `limits` and related keys. */
export interface HttpSettings {
	/** Additional headers to send with every response. */
	readonly responseHeaders: Readonly<Record<string, string>>;
	/**
	 * Sites whose pages may use the API from a browser, in addition to the agent's own: `consul.example.com`,
	 * `*.example.com`, or `*` for all.
	 */
	readonly allowedHosts: readonly string[];
	/** Domains of the agent's DNS server. Names in them may resolve to the agent itself. */
	readonly dnsDomains: readonly string[];
	/**
	 * Networks (CIDR) whose clients may write. An empty list allows all clients. Clients on a Unix socket may always
	 * write, because the socket's file mode controls access.
	 */
	readonly allowWriteFrom: readonly string[];
	/** Requests whose path begins with one of these are rejected with 403. */
	readonly blockEndpoints: readonly string[];
	/** Maximum combined size of the request line and headers. If undefined, the HTTP server's default applies. */
	readonly headerBytesMax: number | undefined;
	/** Whether paths may contain unprintable characters. */
	readonly allowUnprintable: boolean;
	/** Whether `?cached` has an effect. */
	readonly useCache: boolean;
	/** Maximum number of simultaneous connections from one IP address. 0 means no limit. */
	readonly connectionsPerClientMax: number;
	/** A connection whose TLS handshake takes longer is closed. */
	readonly handshakeTimeoutMs: number;
	readonly timeLimits: HttpTimeLimits;
	/** Maximum size of a service or check registration and of other requests that report to the agent. */
	readonly agentBodyBytesMax: number;
	/**
	 * `/v1/agent/metrics/certificates` gives a certificate the status critical or warning if it expires in fewer days
	 * than the respective threshold.
	 */
	readonly certificateDays: { readonly criticalDays: number; readonly warningDays: number };
	readonly kvValueBytesMax: number;
	/** Maximum size of a transaction. It is at least the maximum size of a KV value. */
	readonly txnBytesMax: number;
	/** How long a blocking query waits if it has no `?wait=`. */
	readonly waitDefaultMs: number;
	/** The longest that a blocking query may wait. */
	readonly waitMaxMs: number;
}

/**
 * Time limits in milliseconds. For an absent field, the HTTP server's default applies. None of them limits how long a
 * blocking query waits.
 */
export interface HttpTimeLimits {
	/** Time allowed for receiving the request line and headers. */
	readonly headersMs?: number | undefined;
	/** Time allowed for receiving the whole request. */
	readonly requestMs?: number | undefined;
	/** Time allowed between two chunks of a response while the client is not reading. */
	readonly responseMs?: number | undefined;
	/** Time allowed between two requests on one connection. */
	readonly keepAliveMs?: number | undefined;
}

/** Go's HTTP server accepts this many bytes more than `max_header_bytes`, so disco does too. */
const headerBytesAllowance = 4096;
const handshakeTimeoutMsDefault = 5_000;
const defaultQueryTimeMs = 300_000;
const maxQueryTimeMs = 600_000;
const valueBytesMaxDefault = 512 * 1024;
/** Size of the largest entry in the replicated log. */
const storedBytesMax = 2 * 1024 * 1024;

/** Returns the settings of the HTTP API. A limit below 0 means no limit, as in Consul. Fails with `CONFIG_INVALID`. */
export function httpSettings(fragment: Fragment, warn: (text: string) => void): HttpSettings {
	const { http_config: http = {}, limits = {}, telemetry: { certificate = {} } = {} } = fragment;
	const { max_header_bytes: headerBytes = 0 } = http;

	for (const key of ["kv_max_value_size", "txn_max_req_len"] as const) {
		if ((limits[key] ?? 0) <= storedBytesMax) continue;
		warn(
			`limits.${key}: ${limits[key]} cannot take full effect, because disco stores at most ${storedBytesMax} bytes (2 MiB) in one write and returns 413 for larger writes; compress or split larger values`,
		);
	}

	const headers = responseHeaders(http.response_headers ?? {}, warn);
	return {
		responseHeaders: headers,
		allowedHosts: [...allowedHosts(http.allowed_hosts ?? []), ...corsAllowedHosts(headers)],
		dnsDomains: [fragment.domain ?? "consul", fragment.alt_domain ?? ""]
			.map(normalizeDomain)
			.filter((domain) => domain !== ""),
		allowWriteFrom: http.allow_write_http_from ?? [],
		blockEndpoints: http.block_endpoints ?? [],
		headerBytesMax: headerBytes <= 0 ? undefined : headerBytes + headerBytesAllowance,
		allowUnprintable: fragment.disable_http_unprintable_char_filter ?? false,
		useCache: http.use_cache ?? true,
		connectionsPerClientMax: Math.max(0, limits.http_max_conns_per_client ?? 0),
		handshakeTimeoutMs: limits.https_handshake_timeout ?? handshakeTimeoutMsDefault,
		timeLimits: timeLimits(http),
		agentBodyBytesMax: limits.http_max_request_body_size ?? valueBytesMaxDefault,
		certificateDays: {
			criticalDays: certificate.critical_threshold_days ?? 7,
			warningDays: certificate.warning_threshold_days ?? 30,
		},
		kvValueBytesMax: limits.kv_max_value_size ?? valueBytesMaxDefault,
		txnBytesMax: limits.txn_max_req_len ?? valueBytesMaxDefault,
		waitDefaultMs: fragment.default_query_time ?? defaultQueryTimeMs,
		waitMaxMs: fragment.max_query_time ?? maxQueryTimeMs,
	};
}

/**
 * Returns the time limits. A value of 0 selects the HTTP server's default instead of disabling the limit, because
 * abandoned connections would otherwise pile up.
 */
function timeLimits(http: NonNullable<Fragment["http_config"]>): HttpTimeLimits {
	return {
		headersMs: http.read_header_timeout || undefined,
		requestMs: http.read_timeout || undefined,
		responseMs: http.write_timeout || undefined,
		keepAliveMs: http.idle_timeout || undefined,
	};
}
