import { type Client, isClientError } from "../../client/index.ts";
import type { Clock } from "../../lib/env/index.ts";
import { joinReads } from "./joined-reads.ts";

type Service = Client["health"]["service"];

/**
 * The maximum number of services per request. The agent allows 64, but that is also the number of watches that read at
 * a time. Splitting them into two requests keeps the agent busy with one while this program handles the response to the
 * other.
 */
const servicesMax = 32;

/**
 * Returns a replacement for `client.health.service` for programs that start with many services. With a disco agent,
 * reads that start at the same time share requests. Consul does not support such requests and returns 404 for the first
 * one, after which each service is read individually.
 */
export function joinServiceReads({ health }: Client, clock: Clock): Service {
	return joinReads<NonNullable<Parameters<Service>[1]>, Awaited<ReturnType<Service>>>(clock, {
		readsMax: servicesMax,
		groupKey({ index = 0, tags, near, nodeMeta, filter, passing = false, consistency = "default", datacenter = "" }) {
			const hasSelectors = [tags, near, nodeMeta, filter].some((option) => option !== undefined);
			return index > 0 || hasSelectors ? undefined : `${passing} ${consistency} ${datacenter}`;
		},
		readAlone: health.service,
		async readTogether(names, { passing = false, consistency = "default", datacenter }) {
			const options = { passing, consistency, ...(datacenter === undefined ? {} : { datacenter }) };

			try {
				const { value, filteredByAcls: _, ...response } = await health.services(names, options);
				return names.map((name, at) => {
					const found = value[at];
					if (found?.Service !== name) return "alone";
					const filtered = found.Filtered === true ? { filteredByAcls: true as const } : {};
					return { response: { ...response, ...filtered, value: found.Instances, index: found.Index } };
				});
			} catch (error) {
				if (isClientError(error, "HTTP_STATUS") && !error.retryable) return undefined;
				throw error;
			}
		},
	});
}
