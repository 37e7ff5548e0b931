import type { CaContent, CaRecord, QueryResult } from "./records.ts";

/** Holds the CA's single record, which is written once and never changes. */
export class CaTable {
	#record: CaRecord | undefined;

	get(): QueryResult<CaRecord | undefined> {
		return { index: Math.max(this.#record?.modifyIndex ?? 0, 1), value: this.#record };
	}

	/** Stores the CA. Returns false and changes nothing if a CA already exists. */
	create(index: number, content: CaContent): boolean {
		if (this.#record !== undefined) return false;
		this.#record = Object.freeze({ ...content, createIndex: index, modifyIndex: index });
		return true;
	}

	/** Restores the record into a new, empty table. */
	load(record: CaRecord): void {
		this.#record = Object.freeze(record);
	}
}
