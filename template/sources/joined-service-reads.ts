import { type Client, isClientError } from "../../client/index.ts";
import type { Clock } from "../../lib/env/index.ts";
import { joinReads } from "./joined-reads.ts";

type Service = Client["health"]["service"];

/**
 * Number of services in one request. The agent allows twice as many, but then it would have nothing to do while the program handles its answer,
 * because 64 watches read at the same time.
 */
const servicesMax = 32;

/**
 * Returns `client.health.service` for programs that start with many services: reads that begin at the same time share requests, if the agent
 * is one of disco. Consul answers the first of them with 404, and then gets one request for each service.
 */
export function joinServiceReads({ health }: Client, clock: Clock): Service {
	return joinReads<NonNullable<Parameters<Service>[1]>, Awaited<ReturnType<Service>>>(clock, {
		readsMax: servicesMax,
		groupOf({ index = 0, tags, near, nodeMeta, filter, passing = false, consistency = "default", datacenter = "" }) {
			const isUnusual = [tags, near, nodeMeta, filter].some((option) => option !== undefined);
			return index > 0 || isUnusual ? undefined : `${passing} ${consistency} ${datacenter}`;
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
					return { answer: { ...response, ...filtered, value: found.Instances, index: found.Index } };
				});
			} catch (error) {
				if (isClientError(error, "HTTP_STATUS") && !error.retryable) return undefined;
				throw error;
			}
		},
	});
}
