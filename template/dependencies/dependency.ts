import type { Client } from "../../client/index.ts";
import type { Clock } from "../../lib/env/index.ts";
import type { SecretRequest } from "../../lib/secrets/request.ts";
import type { LeftOutInstance, Use } from "../../protocol/api/index.ts";
import type { DependencyKind, KindWithUse } from "./kinds.ts";

/** Sends a blocking query to Nomad. The value is undefined if a variable does not exist. */
export type NomadRead = (
	path: string,
	parameters: Readonly<Record<string, string | undefined>>,
	options: FetchOptions,
) => Promise<Fetched>;

/** The clients and the clock that a dependency reads with. */
export interface FetchContext {
	readonly client: Client;
	readonly clock: Clock;
	readonly nomad?: NomadRead;
}

/**
 * Options for one read of a dependency. They are set by the watch, which is the loop that keeps the dependency's data
 * up to date.
 */
export interface FetchOptions {
	/** 0 requests the current value. With any other index, the read blocks until there is a newer value. */
	readonly index: number;
	readonly waitMs: number;
	readonly consistency: "default" | "stale";
	readonly signal: AbortSignal;
}

/** What a query reads, and the instances that it leaves out for a reason that the status cannot see by itself. */
export interface Selection {
	readonly use: Use | undefined;
	readonly leftOut: readonly LeftOutInstance[];
}

/** The result of a read. */
export interface Fetched {
	/**
	 * Undefined if the data does not exist (yet). The template then waits, and the watch keeps reading. An error means
	 * that the query itself is wrong, so the call that has made it fails.
	 */
	readonly value: unknown;
	/** Index for the next read. */
	readonly index: number;
	/** How long ago the responding server last had contact with the leader; 0 if the data does not come from a server. */
	readonly lastContactMs: number;
	/** Set if entries were left out because the token is not allowed to read them. */
	readonly filteredByAcls?: true;
	/** Set if the agent has selected the instances with a filter or a prepared query. */
	readonly selection?: Selection;
	/** Set if the value comes from keys that are marked as secrets. */
	readonly secrets?: KeySecrets;
}

/** The secret part of data that comes from the KV store. */
export interface KeySecrets {
	/** The values of the secret keys. */
	readonly texts: readonly string[];
	/** The data with those values redacted. */
	readonly masked: unknown;
}

/**
 * External data that a template uses. Dependencies with the same `id` are equal and share one watch, even across
 * templates and template languages.
 */
export type Dependency = DependencyBase &
	(
		| { readonly kind: Exclude<DependencyKind, KindWithUse>; readonly use?: undefined }
		| {
				readonly kind: KindWithUse;
				/** What the status and the web UI show that it reads. Undefined if that is in another datacenter. */
				readonly use: Use | undefined;
		  }
	);

interface DependencyBase {
	/** Name in logs, which is the same as in consul-template: `health.service(api|passing)`, `kv.block(app/name)`. */
	readonly id: string;
	/**
	 * Set if a failed read is not retried, for example because a missing file does not come back by itself
	 * (test/conformance/template/RUNNER.md "Retries").
	 */
	readonly noRetry?: true;
	/**
	 * The key, if the dependency reads a single key in the agent's datacenter. Such keys can be read together in one
	 * transaction.
	 */
	readonly key?: string;
	/** The members of the value that must never be shown, such as `Auth.ClientToken`. */
	readonly secret?: readonly string[];
	/** Set if the data comes from Vault. The secret is then tracked for the whole process, and `fetch` is not called. */
	readonly vault?: SecretRequest;
	/** Set if the data comes from Nomad, which has its own retry settings. */
	readonly server?: "nomad";
	fetch(context: FetchContext, options: FetchOptions): Promise<Fetched>;
}

/** Adds a datacenter to the options of a read. */
export function withDatacenter(options: FetchOptions, datacenter: string | undefined) {
	return datacenter === undefined ? options : { ...options, datacenter };
}

/** Returns a `Fetched` with the given value and the metadata of the response. */
export function toFetched(response: Omit<Fetched, "value">, value: unknown): Fetched {
	const { index, lastContactMs, filteredByAcls } = response;
	return { value, index, lastContactMs, ...(filteredByAcls === undefined ? {} : { filteredByAcls }) };
}
