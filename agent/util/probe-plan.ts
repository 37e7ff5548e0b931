import type { CheckOptions } from "../../lib/api/check-options.ts";

/**
 * The default maximum size of a check's output in bytes, if neither the check nor the agent sets one
 * (`check_output_max_size`).
 */
export const outputSizeBytesDefault = 4096;

/**
 * The part of a check that its probe needs. It connects the code that stores checks with the code that runs them; the
 * local agent's `CheckPlan` contains all of it. Times are in milliseconds.
 */
export interface ProbePlan {
	readonly content: { readonly checkId: string; readonly status: string };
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
	 * `host:port` for tcp, udp and h2ping checks, followed by `/service` for grpc. For a check of an operating system
	 * service, this is the service's name.
	 */
	readonly target?: string;
	/** TLS settings for tcp, grpc and h2ping; plain text if absent. */
	readonly tls?: TlsPlan;
	readonly docker?: DockerPlan;
	readonly args?: readonly string[];
	readonly successBeforePassing: number;
	readonly failuresBeforeWarning: number;
	readonly failuresBeforeCritical: number;
	/** Maximum size of the stored output in bytes; 0 means `outputSizeBytesDefault`. */
	readonly outputSizeBytesMax: number;
	/**
	 * The options as given in the registration. They are stored on disk, so a new probe option needs no additional field
	 * here.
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
