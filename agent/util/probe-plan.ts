import type { CheckOptions } from "../../protocol/api/check-options.ts";

/**
 * The default maximum size of a check's output in bytes, if neither the check nor the agent sets one
 * (`check_output_max_size`).
 */
export const outputSizeBytesDefault = 4096;

/**
 * The settings of a health check that are needed to run it. This is the interface between the code that stores checks
 * and the code that runs them (their probes). The local agent's `CheckPlan` includes all these fields.
 */
export interface ProbePlan {
	readonly content: { readonly checkId: string; readonly status: string };
	/** The type of check, such as `http`, `tcp` or `ttl`. */
	readonly kind: string;
	readonly intervalMs: number;
	/** The timeout of a probe; 0 means the default for its kind. */
	readonly timeoutMs: number;
	readonly ttlMs: number;
	readonly http?: {
		readonly url: string;
		readonly method: string;
		readonly header: Readonly<Record<string, readonly string[]>>;
		readonly body: string;
		readonly disableRedirects: boolean;
		readonly tlsServerName: string;
		readonly tlsSkipVerify: boolean;
	};
	/**
	 * The address to probe: `host:port` for tcp, udp and h2ping checks, and `host:port/service` for grpc checks. For a
	 * check of an operating system service, this is the service's name.
	 */
	readonly target?: string;
	/** TLS settings for tcp, grpc and h2ping; plain text if absent. */
	readonly tls?: TlsPlan;
	readonly docker?: DockerPlan;
	/** The program to run and its arguments, for a script or Docker check. */
	readonly args?: readonly string[];
	readonly successBeforePassing: number;
	readonly failuresBeforeWarning: number;
	readonly failuresBeforeCritical: number;
	/** Maximum size of the stored output in bytes; 0 means `outputSizeBytesDefault`. */
	readonly outputSizeBytesMax: number;
	/**
	 * The check's options exactly as they were registered. They are stored on disk with the check, so a probe can read a
	 * new option from here without an additional field in this interface.
	 */
	readonly definition: CheckOptions;
}

export interface TlsPlan {
	/** The name that the certificate must match. If it is empty, the target's host is used. */
	readonly serverName: string;
	readonly skipVerify: boolean;
}

/**
 * The container of a `docker` check. If `args` is set, the check runs that command in the container. Otherwise, it
 * reads the container's own health status.
 */
export interface DockerPlan {
	/** ID or name. */
	readonly containerId: string;
}
