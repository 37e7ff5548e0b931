/** Describes one field of a check registration. */
interface CheckOption {
	readonly type: keyof OptionTypes;
	/** The key in configuration files. An option without a key cannot be set in a file. */
	readonly key?: string;
	/** Set if the HTTP API accepts `key` as an alias of the field's name, as Consul does for some options. */
	readonly isKeyInApi?: true;
}

/** The JSON type of each kind of option. Durations are strings in Go's format (`10s`). */
interface OptionTypes {
	readonly text: string;
	readonly boolean: boolean;
	readonly integer: number;
	readonly duration: string;
	readonly texts: readonly string[];
	/** HTTP header values, by header name. */
	readonly header: Readonly<Record<string, readonly string[]>>;
}

/**
 * Every option that a check registration can contain, by its name in the HTTP API. The API parser, the OpenAPI
 * document, the configuration file keys and the client's types are all derived from this table.
 */
export const checkOptions = {
	ID: { type: "text" },
	CheckID: { type: "text", key: "id" },
	Name: { type: "text", key: "name" },
	Notes: { type: "text", key: "notes" },
	ServiceID: { type: "text", key: "service_id", isKeyInApi: true },
	/** The token with which the check is written to the catalog. It is never returned. */
	Token: { type: "text", key: "token" },
	/** Status before the first result. */
	Status: { type: "text", key: "status" },
	HTTP: { type: "text", key: "http" },
	Method: { type: "text", key: "method" },
	Header: { type: "header", key: "header" },
	Body: { type: "text", key: "body" },
	DisableRedirects: { type: "boolean", key: "disable_redirects", isKeyInApi: true },
	TLSServerName: { type: "text", key: "tls_server_name", isKeyInApi: true },
	TLSSkipVerify: { type: "boolean", key: "tls_skip_verify", isKeyInApi: true },
	TCP: { type: "text", key: "tcp" },
	TCPUseTLS: { type: "boolean", key: "tcp_use_tls", isKeyInApi: true },
	UDP: { type: "text", key: "udp" },
	GRPC: { type: "text", key: "grpc" },
	GRPCUseTLS: { type: "boolean", key: "grpc_use_tls", isKeyInApi: true },
	H2PING: { type: "text", key: "h2ping" },
	/** Default: true. */
	H2PingUseTLS: { type: "boolean", key: "h2ping_use_tls", isKeyInApi: true },
	OSService: { type: "text", key: "os_service" },
	TTL: { type: "duration", key: "ttl" },
	Args: { type: "texts", key: "args" },
	/** Older name of `Args`. */
	ScriptArgs: { type: "texts", key: "script_args", isKeyInApi: true },
	/** A shell command, as in configuration files from before Consul 1.0. */
	Script: { type: "text", key: "script" },
	DockerContainerID: { type: "text", key: "docker_container_id", isKeyInApi: true },
	Shell: { type: "text", key: "shell" },
	AliasNode: { type: "text", key: "alias_node" },
	AliasService: { type: "text", key: "alias_service" },
	Interval: { type: "duration", key: "interval" },
	Timeout: { type: "duration", key: "timeout" },
	SuccessBeforePassing: { type: "integer", key: "success_before_passing" },
	FailuresBeforeWarning: { type: "integer", key: "failures_before_warning" },
	FailuresBeforeCritical: { type: "integer", key: "failures_before_critical" },
	DeregisterCriticalServiceAfter: {
		type: "duration",
		key: "deregister_critical_service_after",
		isKeyInApi: true,
	},
	/** Maximum size of the output in bytes. */
	OutputMaxSize: { type: "integer", key: "output_max_size" },
} as const satisfies Readonly<Record<string, CheckOption>>;

type Options = typeof checkOptions;

/** The options that are set on a check, with the names and value types of the HTTP API. */
export type CheckOptions = { readonly [Name in keyof Options]?: OptionTypes[Options[Name]["type"]] };
