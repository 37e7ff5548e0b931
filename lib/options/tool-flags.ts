import type { FlagSpec } from "./flags.ts";
import { noEffectUsage } from "./ignored-options.ts";

type Tool = "template" | "env";

/** An option of both tools. `template` and `env` hold what differs between them, which is never the kind of value. */
type CommonFlag = Pick<FlagSpec, "kind"> & Partial<FlagSpec> & Partial<Record<Tool, Partial<Omit<FlagSpec, "kind">>>>;

const commonFlags = {
	config: {
		kind: "list",
		placeholder: "path",
		template: {
			usage:
				"Configuration file (HCL or JSON) or directory of such files; can be repeated; later files take precedence",
		},
		env: { usage: "Configuration file or directory (HCL or JSON). Can be repeated; later files take precedence" },
	},
	once: {
		kind: "bool",
		template: { usage: "Render every template once, then exit" },
		env: { usage: "Read once and run the command without restarts" },
	},
	wait: {
		kind: "string",
		template: {
			usage: "Wait until nothing has changed for MIN before rendering again, but no longer than MAX",
			placeholder: "MIN[:MAX]",
		},
		env: {
			placeholder: "min[:max]",
			usage: "Before each start, wait until nothing has changed for MIN, but no longer than MAX (default: 4 times MIN)",
		},
	},
	http: {
		kind: "string",
		template: {
			usage: "Serve health, readiness, metrics and status at this address (default host: 127.0.0.1)",
			placeholder: "[HOST:]PORT",
		},
		env: {
			placeholder: "address",
			usage:
				"Serve /health, /ready and /metrics (Prometheus) on this port: PORT or HOST:PORT (default host: 127.0.0.1)",
		},
	},
	exec: {
		kind: "string",
		placeholder: "command",
		template: {
			usage:
				'Program to supervise once all templates are rendered. A command that contains the word "reload" and exits is instead run after each change',
		},
		env: { usage: "Shell command to run, instead of the arguments after the options" },
	},
	"exec-kill-signal": {
		kind: "string",
		placeholder: "signal",
		template: { usage: "Signal that stops the program (default: SIGINT)" },
		env: { usage: "Signal to send to stop the command (default: SIGTERM)" },
	},
	"exec-kill-timeout": {
		kind: "duration",
		template: { usage: "Time to wait for the program to stop before killing it (default: 30s)" },
		env: { usage: "Time between -exec-kill-signal and SIGKILL (default: 30s)" },
	},
	"exec-splay": {
		kind: "duration",
		template: { usage: "Maximum random delay before a reload or restart (default: 0s)" },
		env: { usage: "Maximum random delay before a restart", aliases: ["splay"] },
	},
	"consul-addr": {
		kind: "string",
		template: {
			usage: "HTTP address of the agent (default: $CONSUL_HTTP_ADDR or 127.0.0.1:8500)",
			placeholder: "host:port",
			aliases: ["consul"],
		},
		env: {
			placeholder: "address",
			usage: "Address of the agent: host:port, http(s)://... or unix://... (default: 127.0.0.1:8500)",
			aliases: ["http-addr", "consul"],
		},
	},
	"consul-token": {
		kind: "string",
		placeholder: "token",
		template: { usage: "ACL token; other users can see it, so prefer -consul-token-file" },
		env: {
			usage: "ACL token. Other users can see it in the process list: prefer DISCO_HTTP_TOKEN",
			aliases: ["token"],
		},
	},
	"consul-token-file": {
		kind: "string",
		template: { usage: "File with the ACL token (default: $CONSUL_HTTP_TOKEN_FILE)", placeholder: "path" },
		env: {
			placeholder: "file",
			usage: "File with the ACL token, which is read again when it changes",
			aliases: ["token-file"],
		},
	},
	"consul-auth": {
		kind: "string",
		template: { usage: "User and password for HTTP basic authentication", placeholder: "USER[:PASSWORD]" },
		env: { placeholder: "user[:password]", usage: "User and password for basic authentication", aliases: ["auth"] },
	},
	"consul-retry": {
		kind: "bool",
		template: { usage: "Retry failed requests (default: true)" },
		env: { usage: "Retry failed requests to the agent (default: true)" },
	},
	"consul-retry-attempts": {
		kind: "int",
		template: { usage: "Number of retries; 0 means no limit (default: 0, or 12 with -once)", placeholder: "number" },
		env: {
			usage:
				"Number of retries before a run with -once fails (default: 12; 0 means no limit). Without -once there is no limit",
		},
	},
	"consul-retry-backoff": {
		kind: "duration",
		template: { usage: "Time before the first retry; doubles with each retry (default: 250ms)" },
		env: { usage: "Initial delay between retries; doubles with each retry (default: 250ms)", aliases: ["retry"] },
	},
	"consul-retry-max-backoff": {
		kind: "duration",
		template: { usage: "Maximum time between retries (default: 1m)" },
		env: { usage: "Maximum delay between retries (default: 1m)" },
	},
	"consul-ssl": {
		kind: "bool",
		template: { usage: "Use TLS" },
		env: { usage: "Connect to the agent with TLS", aliases: ["ssl"] },
	},
	"consul-ssl-verify": {
		kind: "bool",
		usage: "Verify the agent's certificate (default: true)",
		env: { aliases: ["ssl-verify"] },
	},
	"consul-ssl-cert": {
		kind: "string",
		template: { usage: "Client certificate (PEM)", placeholder: "path" },
		env: { placeholder: "file", usage: "Client certificate", aliases: ["ssl-cert"] },
	},
	"consul-ssl-key": {
		kind: "string",
		template: { usage: "Key of the client certificate (PEM)", placeholder: "path" },
		env: { placeholder: "file", usage: "Private key of the client certificate" },
	},
	"consul-ssl-ca-cert": {
		kind: "string",
		template: { usage: "CA certificate (PEM)", placeholder: "path" },
		env: { placeholder: "file", usage: "CA certificate", aliases: ["ssl-ca-cert"] },
	},
	"consul-ssl-ca-path": {
		kind: "string",
		usage: "Directory of CA certificates",
		template: { placeholder: "path" },
		env: { placeholder: "dir" },
	},
	"consul-ssl-server-name": { kind: "string", usage: "Name to expect in the agent's certificate", placeholder: "name" },
	"consul-transport-dial-keep-alive": { kind: "duration", usage: noEffectUsage, hidden: true },
	"consul-transport-dial-timeout": {
		kind: "duration",
		template: { usage: noEffectUsage, hidden: true },
		env: { usage: "Timeout for connecting to the agent (default: 10s)" },
	},
	"consul-transport-disable-keep-alives": {
		kind: "bool",
		template: { usage: noEffectUsage, hidden: true },
		env: { usage: "Open a new connection for each request" },
	},
	"consul-transport-max-conns-per-host": { kind: "int", usage: noEffectUsage, hidden: true },
	"consul-transport-max-idle-conns-per-host": { kind: "int", usage: noEffectUsage, hidden: true },
	"consul-transport-tls-handshake-timeout": { kind: "duration", usage: noEffectUsage, hidden: true },
	"max-stale": {
		kind: "duration",
		template: { usage: "Maximum staleness of a response from a follower; 0 always queries the leader (default: 2s)" },
		env: { usage: "Accept responses from servers that are up to this far behind the leader (default: 2s)" },
	},
	"command-retry": {
		kind: "bool",
		template: { usage: "Retry a command that has failed or timed out (default: true)" },
		env: { usage: "Retry an -on-change command that has failed or timed out (default: true)" },
	},
	"kill-signal": {
		kind: "string",
		placeholder: "signal",
		template: { usage: "Signal that stops disco-template (default: SIGINT)" },
		env: { usage: "Signal that stops the command and disco-env (default: SIGINT)" },
	},
	"reload-signal": {
		kind: "string",
		placeholder: "signal",
		template: { usage: "Signal that reloads configuration and templates (default: SIGHUP)" },
		env: { usage: "Signal that reloads the configuration and restarts the command (default: SIGHUP)" },
	},
	"pid-file": {
		kind: "string",
		template: { usage: "File to write the process ID to", placeholder: "path" },
		env: { placeholder: "file", usage: "Write disco-env's process ID to this file while it runs" },
	},
	"log-level": {
		kind: "string",
		placeholder: "level",
		template: { usage: "Lowest level to log: trace, debug, info, warn or err (default: info)" },
		env: { usage: "trace, debug, info, warn or error (default: info; with -once or -compat: warn)" },
	},
	"log-format": {
		kind: "string",
		usage: "Format of log lines: text, json or ecs (for Elasticsearch and Loki; default: text)",
		placeholder: "format",
	},
	syslog: { kind: "bool", usage: "Log to syslog as well" },
	"syslog-facility": { kind: "string", usage: "Syslog facility (default: LOCAL0)", placeholder: "name" },
	"syslog-name": {
		kind: "string",
		placeholder: "name",
		template: { usage: "Program name in syslog (default: disco-template)" },
		env: { usage: "Program name in syslog (default: disco-env)" },
	},
	compat: {
		kind: "bool",
		template: { usage: "Behave like consul-template where disco has a different default ($DISCO_COMPAT=1)" },
		env: { usage: "Behave exactly like envconsul 0.13 (same as DISCO_COMPAT=1)" },
	},
	v: { kind: "bool", usage: "Print the version", env: { aliases: ["version"] } },
} as const satisfies Record<string, CommonFlag>;

type ToolFlags = { readonly [Name in keyof typeof commonFlags]: FlagSpec & Pick<(typeof commonFlags)[Name], "kind"> };

/** Returns the options that disco-template and disco-env have in common, apart from those for Vault. */
export function toolFlags(tool: Tool): ToolFlags {
	const entries = Object.entries<CommonFlag>(commonFlags).map(([name, { template, env, ...shared }]) => [
		name,
		{ ...shared, ...(tool === "template" ? template : env) },
	]);
	return Object.fromEntries(entries) as ToolFlags;
}
