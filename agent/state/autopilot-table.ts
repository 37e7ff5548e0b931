import type { AutopilotContent, AutopilotRecord, QueryResult, WithLostServers } from "./records.ts";

/** The single record with the settings of autopilot. Transactions cannot change it, and no query waits for it. */
export class AutopilotTable {
	#record: (AutopilotRecord & WithLostServers) | undefined;

	get(): QueryResult<(AutopilotRecord & WithLostServers) | undefined> {
		return { index: Math.max(this.#record?.modifyIndex ?? 0, 1), value: this.#record };
	}

	/**
	 * Replaces the record. With `expected`, it does so only if the record's `modifyIndex` is that number (0: no record exists yet), and
	 * otherwise returns false.
	 */
	set(index: number, content: AutopilotContent & WithLostServers, expected: number | undefined): boolean {
		if (expected !== undefined && expected !== (this.#record?.modifyIndex ?? 0)) return false;
		const createIndex = this.#record?.createIndex ?? index;
		const { lostServers = this.#record?.lostServers ?? [], ...settings } = content;
		const lost = lostServers.length === 0 ? {} : { lostServers };
		this.#record = Object.freeze({ ...settings, ...lost, createIndex, modifyIndex: index });
		return true;
	}

	/** Restores the record into a new, empty table. */
	load(record: AutopilotRecord): void {
		this.#record = Object.freeze(record);
	}
}
