import type { KeySharing } from "./shared-key.ts";
import type { HostCertificate } from "./types.ts";

/** The result of looking up a host in one source: its certificate, a problem, or both. */
export interface Finding {
	readonly certificate?: HostCertificate | undefined;
	readonly problem?: string | undefined;
}

/** A source of certificates that balancers share. */
export interface Source {
	/** Returns what is available now, and obtains the rest in the background until `drop` is called. */
	take(host: string, nowMs: number): Finding;
	drop(host: string): void;
	/**
	 * Does any background work that is due. Calls never overlap. `sharing` is undefined while the shared records are
	 * unusable.
	 */
	work(sharing: KeySharing | undefined): Promise<void>;
}
