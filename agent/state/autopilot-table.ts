import type { AutopilotContent, AutopilotRecord, QueryResult, WithLostServers } from "./records.ts";

/**
 * Holds the single record with the autopilot settings. Transactions cannot change it, and queries cannot block on it.
 */
export class AutopilotTable {
	#record: (AutopilotRecord & WithLostServers) | undefined;

	get(): QueryResult<(AutopilotRecord & WithLostServers) | undefined> {
		return { index: Math.max(this.#record?.modifyIndex ?? 0, 1), value: this.#record };
	}

	/**
	 * Replaces the record. If `expectedIndex` is set and differs from the record's `modifyIndex` (0: no record exists
	 * yet), it changes nothing and returns false. If `content` has no `lostServers`, the stored list is preserved.
	 */
	set(index: number, content: AutopilotContent & WithLostServers, expectedIndex: number | undefined): boolean {
		if (expectedIndex !== undefined && expectedIndex !== (this.#record?.modifyIndex ?? 0)) return false;

		const createIndex = this.#record?.createIndex ?? index;
		const { lostServers = this.#record?.lostServers ?? [], ...settings } = content;
		const optionalLostServers = lostServers.length === 0 ? {} : { lostServers };
		this.#record = Object.freeze({ ...settings, ...optionalLostServers, createIndex, modifyIndex: index });
		return true;
	}

	/** Restores the record into a new, empty table. */
	load(record: AutopilotRecord): void {
		this.#record = Object.freeze(record);
	}
}
