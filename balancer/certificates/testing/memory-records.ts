import { asObject } from "../../../lib/json/json-object.ts";
import type { RecordChanges, SharedRecords } from "../store.ts";

/** Keeps shared records in memory. Like the real store, it sees the writes of others only in keys that it rereads. */
export class MemoryRecords implements SharedRecords {
	readonly values: Map<string, RecordChanges[string]>;
	/** The records that another balancer has written, and that this one has not seen yet. */
	unseen: RecordChanges = {};
	updateCount = 0;

	constructor(values: RecordChanges = {}) {
		this.values = new Map(Object.entries(values));
	}

	get(key: string) {
		const value = this.values.get(key);
		return value === undefined ? undefined : asObject(value);
	}

	keys(): Iterable<string> {
		return this.values.keys();
	}

	async update(keys: readonly string[], change: () => RecordChanges | undefined): Promise<boolean> {
		this.updateCount++;
		for (const key of keys) if (key in this.unseen) this.values.set(key, this.unseen[key]);

		const changes = change();
		for (const [key, value] of Object.entries(changes ?? {})) this.values.set(key, value);
		return changes !== undefined;
	}
}
