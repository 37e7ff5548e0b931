import type { DnsConfig } from "../config/index.ts";
import type { InstanceRecord, WatchSet } from "../endpoints/index.ts";

/** Says how long an answer stays right. `agent/http/front/versions.ts` makes and checks it. */
export interface Stamp {
	readonly rules: number;
	readonly topics: readonly number[];
}

/** The part of `VersionWriter` that the main thread needs for DNS. */
export interface Versions {
	rulesNow(): number;
	stampOf(notes: WatchSet, rulesBefore: number): Stamp | undefined;
}

export interface ThreadSettings {
	readonly datacenter: string;
	readonly options: DnsConfig;
}

/** Selects instances of a service. */
export interface Selection {
	readonly service: string;
	readonly tags: readonly string[];
}

export type FromThread =
	/** A question that the thread cannot answer. The main thread sends the answer itself. */
	| {
			readonly kind: "question";
			readonly packet: Uint8Array;
			/** Position of the socket in `DnsThreads.sockets`. */
			readonly socket: number;
			readonly address: string;
			readonly port: number;
	  }
	| { readonly kind: "wanted"; readonly selection: Selection }
	/** A client has looked up a service. */
	| { readonly kind: "used"; readonly service: string; readonly name: string; readonly client: string };

/** The instances that a thread asked for. They are absent if it must not use them. */
export interface ToThread {
	readonly selection: Selection;
	readonly known?: {
		readonly stamp: Stamp;
		readonly options: DnsConfig;
		readonly instances: readonly InstanceRecord[];
	};
}
