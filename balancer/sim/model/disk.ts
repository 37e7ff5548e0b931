/** The files that the balancer writes and HAProxy reads. */
export interface Disk {
	config: string;
	map: ReadonlyMap<string, string>;
	/** The `crt-list` entries, keyed by certificate path. */
	certificates: ReadonlyMap<string, { readonly filter: string; readonly pem: string }>;
}

export interface Paths {
	readonly socket: string;
	readonly master: string;
	readonly map: string;
	readonly certificateList: string;
}
