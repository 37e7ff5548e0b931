import type { Verdict } from "../../../lib/api/index.ts";
import { hasLeader } from "../../../lib/api/verdict/unknown-facts.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { type Incident, incidentPrefix, incidentsMax, parseIncident } from "../../../lib/routes/incidents.ts";
import type { KvEndpoints } from "../../endpoints/index.ts";
import type { KvRecord } from "../../state/index.ts";
import type { OwnKeys } from "../own-keys.ts";
import { IncidentLog, type IncidentWrite } from "./incident-log.ts";

interface Parts {
	readonly readKeys: OwnKeys;
	readonly kv: () => KvEndpoints;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** Returns the open incidents by key. */
export function incidentsOf(records: readonly KvRecord[]): ReadonlyMap<string, Incident> {
	const incidents = new Map<string, Incident>();
	for (const { key, value } of records.slice(0, incidentsMax)) {
		const incident = parseIncident(Buffer.from(value).toString());
		if (incident !== undefined) incidents.set(key, incident);
	}
	return incidents;
}

/** Returns a function that records the incidents of each verdict. Only the leader calls it. */
export function incidentRecorder({ readKeys, kv, clock, logger }: Parts): (verdict: Verdict) => Promise<void> {
	const log = new IncidentLog();
	const { signal } = new AbortController();
	let [isBusy, hasFailed] = [false, false];

	function write({ key, incident, note }: IncidentWrite): Promise<boolean> {
		const options = { datacenter: "", token: "", note };
		if (incident === undefined) return kv().write({ operation: "delete", key }, options);
		return kv().write({ operation: "set", key, value: Buffer.from(JSON.stringify(incident)), flags: 0n }, options);
	}

	return async (verdict) => {
		if (isBusy || !hasLeader(verdict)) return;

		isBusy = true;
		try {
			const recorded = incidentsOf((await readKeys(incidentPrefix, signal)).value);
			const writes = log.update(verdict, recorded, clock.nowMs());
			await Promise.all(writes.map(write));
			if (writes.length > 0) hasFailed = false;
		} catch (error) {
			if (!hasFailed) logger.warn(`failed to record an incident under Changes: ${errorMessage(error)}; retrying`);
			hasFailed = true;
		} finally {
			isBusy = false;
		}
	};
}
