/**
 * Determines which requests HAProxy sends to a server: all of them (`ready`), only those from current clients and
 * sticky sessions (`drain`), or none (`maint`, for maintenance).
 */
export type AdminState = "ready" | "drain" | "maint";

/** The desired state of a server in a backend. */
export interface Server {
	/** Unique in its backend. */
	readonly name: string;
	readonly address: string;
	readonly port: number;
	/** From 0 to 256; with 0 the server gets no new requests. */
	readonly weight: number;
	readonly state: AdminState;
	/**
	 * Options that replace the backend's `server_line` for this server. They are sent to HAProxy unescaped, so no word
	 * may require quoting.
	 */
	readonly options?: string;
	/** Whether the server must pass its health check before it gets requests, after it has left maintenance. */
	readonly startsDown?: boolean;
	/** The comment that ends its line in the file. */
	readonly comment?: string;
}

/** The current state of a server in the running HAProxy. */
export interface RunningServer extends Server {
	readonly checks: CheckState;
	/**
	 * State of the agent check (`agent-check`), which lets an agent next to the server set the server's weight and state.
	 */
	readonly agent: CheckState;
	/** The weight that the server was started with. */
	readonly initialWeight: number;
}

/**
 * The state of a health check or agent check: not configured (`none`), configured but disabled (`off`), or enabled
 * (`on`).
 */
export type CheckState = "none" | "off" | "on";

/** Returns whether the server is configured to get new requests; it may still be down. */
export function takesRequests({ state, weight }: Server): boolean {
	return state === "ready" && weight > 0;
}

/** Formats an address and a port as `10.0.0.1:80` or `[::1]:80`. */
export function endpointText({ address, port }: Pick<Server, "address" | "port">): string {
	return address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`;
}
