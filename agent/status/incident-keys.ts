import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ClusterStatus, TrafficQuestion, TrafficReport } from "../../protocol/api/index.ts";
import { type Incident, incidentPrefix, incidentsMax, parseIncident } from "../../protocol/routes/incidents.ts";
import { hasLeader } from "../../status/conclusions.ts";
import { IncidentLog, type IncidentWrite } from "../../status/incidents/incident-log.ts";
import { findRecovered } from "../../status/incidents/incident-probes.ts";
import type { Endpoints, ReadOptions, Result } from "../endpoints/index.ts";
import type { KvRecord } from "../state/index.ts";

/**
 * Lists the KV entries under a prefix in which disco records its own state. It uses the agent's permissions rather than
 * a caller's, and works without a leader.
 */
export type OwnKeysReader = (prefix: string, signal: ReadOptions["signal"]) => Promise<Result<readonly KvRecord[]>>;

/**
 * A failure to record incidents is logged at most this often, because every attempt fails while the disk or the quota
 * is full.
 */
const warningPauseMs = 300_000;

interface Dependencies {
	readonly readKeys: OwnKeysReader;
	readonly endpoints: () => Endpoints;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** Returns the open incidents by key. */
export function parseIncidents(records: readonly KvRecord[]): ReadonlyMap<string, Incident> {
	const incidents = new Map<string, Incident>();
	for (const { key, value } of records.slice(0, incidentsMax)) {
		const incident = parseIncident(Buffer.from(value).toString());
		if (incident !== undefined) incidents.set(key, incident);
	}
	return incidents;
}

interface IncidentRecorder {
	/** Stores the incidents that the status shows. Only the leader calls it. */
	record(status: ClusterStatus): Promise<void>;
	/** Returns whether an incident is stored. One that has ended needs more status reports until it is closed. */
	hasIncidents(): boolean;
}

/**
 * Stores the status's route incidents (outages and degradations) in the KV store, so that they survive restarts of
 * balancers and servers.
 */
export function createIncidentRecorder({ readKeys, endpoints, clock, logger }: Dependencies): IncidentRecorder {
	const log = new IncidentLog();
	const { signal } = new AbortController();
	let isBusy = false;
	let hasIncidents = false;
	let warnedMs = -Infinity;

	function write({ key, incident, note }: IncidentWrite): Promise<boolean> {
		const { kv } = endpoints();
		const options = { datacenter: "", token: "", note };
		if (incident === undefined) return kv.write({ operation: "delete", key }, options);
		return kv.write({ operation: "set", key, value: Buffer.from(JSON.stringify(incident)), flags: 0n }, options);
	}

	async function queryBalancers(query: TrafficQuestion): Promise<TrafficReport> {
		const options = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0, signal } as const;
		const response = await endpoints().tools?.traffic(query, options);
		return response?.value ?? { Balancers: [], Silent: [] };
	}

	async function record(status: ClusterStatus): Promise<void> {
		const recorded = parseIncidents((await readKeys(incidentPrefix, signal)).value);
		hasIncidents = recorded.size > 0;
		await Promise.all(log.update(status, recorded, clock.nowMs()).map(write));

		for (const key of await findRecovered(status, queryBalancers, clock.nowMs())) {
			const incident = recorded.get(key);
			if (incident !== undefined && incident.EndedAt === undefined)
				await write(log.recover(key, incident, clock.nowMs()));
		}
	}

	async function recordUnlessBusy(status: ClusterStatus): Promise<void> {
		if (isBusy || !hasLeader(status)) return;

		isBusy = true;
		try {
			await record(status);
		} catch (error) {
			if (clock.monotonicMs() - warnedMs < warningPauseMs) return;
			warnedMs = clock.monotonicMs();
			logger.warn(`failed to update route incidents: ${errorMessage(error)}; retrying`);
		} finally {
			isBusy = false;
		}
	}

	return { record: recordUnlessBusy, hasIncidents: () => hasIncidents };
}
