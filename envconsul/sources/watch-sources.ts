import { type Client, kvBytes, type ReadResult, type WatchQuery, watch } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import type { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { KvPair, ServiceEntry } from "../../protocol/api/index.ts";
import { readWithFilter } from "../../protocol/catalog/instance-filter.ts";
import { createDenialTracker, denialReason } from "../../protocol/tools/denial-tracker.ts";
import type { Config } from "../config/config.ts";
import type { Pair, SourceResponse } from "../variables/environment.ts";
import { chooseInstance, type Instance } from "../variables/service-links.ts";
import type { AgentSource, KeySource, LinksSource, PrefixSource, ServiceSource } from "../variables/source.ts";
import { DeletionWitness, hasNoKeys } from "./empty-sources.ts";

export interface SourceWatcher {
	/** Stops the reads in progress. Safe to call more than once. */
	close(): void;
}

/**
 * Watches each source that is read from the agent, using blocking queries. `onResponse` is called with each source's
 * first response, and then with every response that has a new index. If a source's keys are gone but were not seen
 * being deleted, `onKeysLost` is called instead, so that its last response stays in use.
 *
 * Without `once`, reads are retried forever, whatever the error, and the child keeps its variables. With `once`, each
 * source is read once, and `onFailure` is called when the configured attempts are used up or a retry cannot help.
 */
export function watchSources(options: {
	readonly client: Client;
	readonly config: Config;
	readonly clock: Clock;
	readonly random: Pick<Random, "next">;
	readonly logger: Logger;
	readonly onResponse: (id: string, response: SourceResponse) => void;
	readonly onKeysLost: (source: AgentSource) => void;
	/** Called when the read of a required source is denied, and with false when one succeeds. */
	readonly onDenial: (source: AgentSource, isDenied: boolean) => void;
	/** Called after each failed read that will be retried. */
	readonly onTransientError: (source: AgentSource) => void;
	readonly onFailure: (error: DiscoError) => void;
}): SourceWatcher {
	const { config, logger, clock, random } = options;
	const closing = new AbortController();
	const denials = createDenialTracker();

	const watchSource = async (source: AgentSource) => {
		let hasResponded = false;
		let hadKeys = false;
		let wasEmpty = false;
		let instance: Instance | undefined;

		const witness = new DeletionWitness<SourceResponse | HealthyInstances>(
			(value) => value.kind !== "entries" && hasNoKeys(value),
		);
		const watchesDeletions = !config.compat && (source.kind === "prefix" || source.kind === "key");
		const read = async (query: WatchQuery) => {
			const readAt = (index: number) => readSource(options.client, source, { ...query, index }, config.maxStaleMs);
			const result = await (watchesDeletions ? witness.read(query.index, readAt) : readAt(query.index));
			// The watch yields nothing if the index has not changed.
			options.onDenial(source, false);
			return result;
		};

		const responses = watch(read, {
			clock,
			random,
			signal: closing.signal,
			backoff: config.retry,
			agentReturn: options.client.agentReturn,
			onError({ error, attempt, retryInMs }) {
				if (isOptional(source) && !error.retryable) {
					// An optional source that has never been read counts as empty. If it has been read, its last keys stay in
					// use.
					if (!hasResponded) options.onResponse(source.id, { kind: "prefix", source, pairs: [] });
					hasResponded = true;
					if (config.once) return "stop";
				}

				const isDenied = denialReason(error) !== undefined;
				// The cache and the defaults stand in for an agent that is not responding. They must not hide a missing
				// permission.
				if (!isDenied) options.onTransientError(source);
				else if (!isOptional(source)) options.onDenial(source, true);
				if (config.once && (attempt >= config.retry.attemptsMax || !error.retryable)) return "stop";

				// A denial that has already been logged is repeated only at the debug level.
				const severity = isDenied && !isOptional(source) ? "error" : "warn";
				const level = denials.shouldLog(source.id, error) ? severity : "debug";
				const awaitsAgent = !Number.isFinite(retryInMs);
				logger[level](`${error.message}; retrying${awaitsAgent ? " when the agent is back" : ""}`, {
					source: source.id,
					attempt,
					in_ms: awaitsAgent ? undefined : Math.round(retryInMs),
				});
				return "retry";
			},
		});

		for await (const { value } of responses) {
			denials.recordSuccess(source.id);

			let response: SourceResponse;
			if (value.kind === "entries") {
				const chosen = chooseInstance(value.entries, instance);
				if (chosen === undefined) {
					logger.warn("no instance is healthy; waiting for one", { source: source.id });
					continue;
				}
				instance = chosen;
				response = { kind: "links", source: value.source, instance };
			} else response = value;

			const isEmpty = watchesDeletions && hasNoKeys(response);
			if (isEmpty && hadKeys && !witness.sawDeletion) {
				options.onKeysLost(source);
				continue;
			}

			// Warn when a required prefix turns out to be empty, because its path is probably misspelled.
			if (isEmpty && !wasEmpty && source.kind === "prefix" && source.optional !== true)
				logger.warn(emptyPrefixWarning(source));

			hadKeys = !isEmpty;
			wasEmpty = isEmpty;
			hasResponded = true;
			options.onResponse(source.id, response);
			if (config.once) return;
		}
	};

	for (const source of config.sources) {
		if (source.kind === "secret") continue;
		watchSource(source).catch((error: DiscoError) => {
			// An optional source with a permanent error is not fatal, because `onError` has already treated it as empty.
			const isIgnored = isOptional(source) && !error.retryable;
			if (!isIgnored) options.onFailure(error);
		});
	}

	return { close: () => closing.abort() };
}

function isOptional(source: AgentSource): source is PrefixSource & { readonly optional: true } {
	return source.kind === "prefix" && source.optional === true;
}

function emptyPrefixWarning({ prefix, datacenter }: PrefixSource): string {
	const location = datacenter === undefined ? "" : ` in datacenter ${datacenter}`;
	return `the prefix ${JSON.stringify(prefix)} has no keys${location}; check its spelling, or use -optional-prefix to allow an empty prefix`;
}

/**
 * Reads a source with a stale query, which any server can handle. If that server is too far behind the leader, queries
 * the leader instead.
 */
async function readSource(
	client: Client,
	source: AgentSource,
	query: WatchQuery,
	maxStaleMs: number,
): Promise<ReadResult<SourceResponse | HealthyInstances>> {
	const read = async (consistency: "stale" | "default"): Promise<ReadResult<SourceResponse | HealthyInstances>> => {
		const options = {
			...query,
			consistency,
			...(source.datacenter === undefined ? {} : { datacenter: source.datacenter }),
		};
		switch (source.kind) {
			case "prefix":
				return readPrefix(client, source, options);
			case "service":
				return readService(client, source, options);
			case "key":
				return readKey(client, source, options);
			case "links":
				return readInstances(client, source, options);
		}
	};

	if (maxStaleMs <= 0) return read("default");
	const response = await read("stale");
	return response.lastContactMs > maxStaleMs ? read("default") : response;
}

type Query = Parameters<Client["kv"]["list"]>[1];

async function readPrefix(client: Client, source: PrefixSource, query: Query): Promise<ReadResult<SourceResponse>> {
	const response = await client.kv.list(source.prefix, query);
	return { ...response, value: { kind: "prefix", source, pairs: response.value.map(toPair) } };
}

function toPair(pair: KvPair): Pair {
	return { key: pair.Key, value: kvBytes(pair), modifyIndex: pair.ModifyIndex, ...(pair.Secret && { isSecret: true }) };
}

async function readKey(client: Client, source: KeySource, query: Query): Promise<ReadResult<SourceResponse>> {
	const response = await client.kv.get(source.key, query);
	return { ...response, value: { kind: "key", source, pair: response.value && toPair(response.value) } };
}

/** The healthy instances of a `-service` source. `watchSources` chooses one of them to build the source's response. */
interface HealthyInstances {
	readonly kind: "entries";
	readonly source: LinksSource;
	readonly entries: readonly ServiceEntry[];
}

async function readInstances(client: Client, source: LinksSource, query: Query): Promise<ReadResult<HealthyInstances>> {
	const { name, tags, filter } = source;
	const response = await readWithFilter(filter, (more) =>
		client.health.service(name, { ...query, passing: true, ...(tags && { tags }), ...more }),
	);
	return { ...response, value: { kind: "entries", source, entries: response.value } };
}

async function readService(client: Client, source: ServiceSource, query: Query): Promise<ReadResult<SourceResponse>> {
	const response = await client.catalog.service(source.name, {
		...query,
		...(source.tag === undefined ? {} : { tags: [source.tag] }),
		...(source.near === undefined ? {} : { near: source.near }),
	});
	return { ...response, value: { kind: "service", source, instances: response.value } };
}
