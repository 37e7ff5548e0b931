import type {
	AdmissionRecord,
	EnrollmentChange,
	EnrollmentContent,
	EnrollmentRecord,
	EnrollmentSnapshotRecord,
	JoinTokenRecord,
	LegacyEnrollmentContent,
} from "./enrollment-records.ts";
import { deepFreeze } from "./freeze.ts";
import type { QueryResult } from "./records.ts";
import type { WatchSet } from "./watch-set.ts";
import type { Watches } from "./watches.ts";

/**
 * Stores the data that decides which agents belong to the cluster: its CAs, the join tokens, and the admitted agents.
 */
export class EnrollmentTable {
	readonly #watches: Watches;
	#record: EnrollmentRecord | undefined;
	readonly #tokens = new Map<string, JoinTokenRecord>();
	readonly #admissions = new Map<string, AdmissionRecord>();

	constructor(watches: Watches) {
		this.#watches = watches;
	}

	/** Returns the record with the cluster's CAs. Changes to join tokens and agents do not wake its watchers. */
	get(watchSet?: WatchSet): QueryResult<EnrollmentRecord | undefined> {
		watchSet?.addTable(this.#watches, "enrollment");
		return { index: this.#record?.modifyIndex ?? 1, value: this.#record };
	}

	token(id: string): JoinTokenRecord | undefined {
		return this.#tokens.get(id);
	}

	tokens(): readonly JoinTokenRecord[] {
		return [...this.#tokens.values()];
	}

	admission(nodeId: string): AdmissionRecord | undefined {
		return this.#admissions.get(nodeId);
	}

	admissions(): readonly AdmissionRecord[] {
		return [...this.#admissions.values()];
	}

	/** Returns whether an agent other than `nodeId` has this name. */
	isNameTaken(node: string, nodeId: string): boolean {
		for (const each of this.#admissions.values()) {
			if (each.node === node && each.nodeId !== nodeId && !each.isRemoved) return true;
		}
		return false;
	}

	/** Applies a change. Returns false if it has no effect. */
	apply(index: number, change: EnrollmentChange): boolean {
		switch (change.kind) {
			case "create":
				if (this.#record !== undefined) return false;
				this.#set({ ...toCurrentFormat(change.content), createIndex: index, modifyIndex: index });
				return true;
			case "set":
				if (this.#record?.modifyIndex !== change.index) return false;
				this.#set({ ...change.content, createIndex: this.#record.createIndex, modifyIndex: index });
				return true;
			case "token-set":
				this.#tokens.set(change.token.id, Object.freeze(change.token));
				return true;
			case "token-delete":
				return this.#tokens.delete(change.id);
			case "admit":
				if (this.#admissions.get(change.admission.nodeId)?.isRemoved === true) return false;
				if (this.isNameTaken(change.admission.node, change.admission.nodeId)) return false;
				// Consume the token last, so that a rejected admission does not use it up.
				if (change.usedToken !== "" && !this.#consumeToken(change.usedToken)) return false;
				this.#admissions.set(change.admission.nodeId, Object.freeze(change.admission));
				return true;
			case "forget":
				return change.nodeIds.filter((id) => this.#admissions.delete(id)).length > 0;
			case "update":
				if (!this.#admissions.has(change.admission.nodeId)) return false;
				this.#admissions.set(change.admission.nodeId, Object.freeze(change.admission));
				return true;
		}
	}

	#set(record: EnrollmentRecord): void {
		this.#record = deepFreeze(record);
		this.#watches.changed("table", "enrollment");
	}

	#consumeToken(id: string): boolean {
		const token = this.#tokens.get(id);
		if (token === undefined || token.usesLeft <= 0) return false;
		this.#tokens.set(id, Object.freeze({ ...token, usesLeft: token.usesLeft - 1 }));
		return true;
	}

	snapshot(): readonly EnrollmentSnapshotRecord[] {
		return [
			...(this.#record === undefined ? [] : [{ kind: "membership", value: this.#record } as const]),
			...this.tokens().map((value) => ({ kind: "join-token", value }) as const),
			...this.admissions().map((value) => ({ kind: "admission", value }) as const),
		];
	}

	/** Loads a snapshot record into a new table. */
	load(record: EnrollmentSnapshotRecord): void {
		if (record.kind === "membership") {
			const { createIndex, modifyIndex, ...content } = record.value;
			this.#record = deepFreeze({ ...toCurrentFormat(content), createIndex, modifyIndex });
		}
		if (record.kind === "join-token") this.#tokens.set(record.value.id, Object.freeze(record.value));
		if (record.kind === "admission") this.#admissions.set(record.value.nodeId, Object.freeze(record.value));
	}
}

/**
 * Converts the content to the current format. In data format 3, a cluster had a single CA, which signed all
 * certificates.
 */
function toCurrentFormat(content: LegacyEnrollmentContent | EnrollmentContent): EnrollmentContent {
	const { authority, sealedKey, ...current } = content as LegacyEnrollmentContent & Partial<EnrollmentContent>;
	const signer = { certificate: authority, chain: [], sealedKey, sealKeys: {} };
	// Content that is already in the current format has both fields, so `current` overrides these fallbacks.
	return { authorities: [authority], signer, ...current };
}
