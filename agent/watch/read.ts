import type { Client, ReadOptions, ReadResult } from "../../client/index.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import type { WatchDefinition } from "./definition.ts";

/**
 * Runs a watch's query once, and returns the value in the form that handlers receive as JSON. As in Consul, a missing
 * key or an empty prefix is `null`. Throws the same errors as the client's methods.
 */
export async function readWatched(
	client: Client,
	definition: WatchDefinition,
	readOptions: ReadOptions,
): Promise<ReadResult<unknown>> {
	const filter = "filter" in definition ? definition.filter : undefined;
	const options = filter === undefined ? readOptions : { ...readOptions, filter };

	switch (definition.type) {
		case "key": {
			const response = await client.kv.get(definition.key, options);
			return { ...response, value: response.value === undefined ? null : toHandlerEntry(response.value) };
		}
		case "keyprefix": {
			const response = await client.kv.list(definition.prefix, options);
			return { ...response, value: response.value.length === 0 ? null : response.value.map(toHandlerEntry) };
		}
		case "services":
			return client.catalog.services(options);
		case "nodes":
			return client.catalog.nodes(options);
		case "service":
			return client.health.service(definition.service, {
				...options,
				passing: definition.passingOnly,
				...(definition.tags.length === 0 ? {} : { tags: definition.tags }),
			});
		case "checks":
			return definition.service === undefined
				? client.health.state(definition.state as CheckStatus | "any", options)
				: client.health.checks(definition.service, options);
		case "event":
			return client.event.list({ ...options, ...(definition.name === "" ? {} : { name: definition.name }) });
	}
}

/**
 * Formats a KV pair for a handler. The fields are in Consul's order, and `Session` is present (but empty) even if the
 * key is not locked, because handlers written for Consul may rely on both.
 */
function toHandlerEntry(pair: {
	readonly Key: string;
	readonly CreateIndex: number;
	readonly ModifyIndex: number;
	readonly LockIndex: number;
	readonly Flags: number | bigint;
	readonly Value: string | null;
	readonly Session?: string;
}): unknown {
	const { Key, CreateIndex, ModifyIndex, LockIndex, Flags, Value, Session = "" } = pair;
	return { Key, CreateIndex, ModifyIndex, LockIndex, Flags, Value, Session };
}
