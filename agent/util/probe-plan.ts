import type { CheckOptions } from "../../lib/api/check-options.ts";

/** Maximum size of a check's output in bytes, for checks and agents that set none (`check_output_max_size`). */
export const outputSizeBytesDefault = 4096;

/**
 * The part of a check that its probe needs. It connects the code that stores checks with the code that runs them; the local
 * agent's `CheckPlan` contains all of it. Times are in milliseconds.
 */
export interface ProbePlan {
	readonly content: { readonly checkId: string; readonly status: string };
	readonly kind: string;
	readonly intervalMs: number;
	/** Time-out of a probe; 0 means the default of its kind. */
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
	 * `host:port` for tcp, udp and h2ping, with `/service` for grpc; for checks of the operating system's services the name of
	 * the service.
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
	/** The options as given in the registration. It is stored on disk, so new options of a probe need no further field here. */
	readonly definition: CheckOptions;
}

export interface TlsPlan {
	/** Name that the certificate must have; if empty, the target's host. */
	readonly serverName: string;
	readonly skipVerify: boolean;
}

/**
 * The container of a `docker` check. With `args` the check runs them inside the container, otherwise it reads the container's own
 * health status.
 */
export interface DockerPlan {
	/** ID or name. */
	readonly containerId: string;
}
