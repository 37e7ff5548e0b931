import { describeLease } from "../../protocol/catalog/leases.ts";
import { findLease, localProxyDependency, type ServiceInstanceRecord } from "../dependencies/index.ts";
import { type FollowSettings, follow } from "./catalog.ts";

/** An instance whose `Address` may be its lease. `Comment` then names its container. */
export type LeasedRecord = ServiceInstanceRecord & { readonly Comment?: string };

/** Gives instances their leases if the HAProxy that reads a file can use them. It looks for that only when needed. */
export class LeaseFilter {
	readonly #settings: Omit<FollowSettings, "dependency">;
	readonly #file: string | undefined;
	readonly #onChange: () => void;
	#isProxyLocal: boolean | undefined;
	#watching: Promise<void> | undefined;

	/** `onChange` is called when `apply` may have a different result. */
	constructor(settings: Omit<FollowSettings, "dependency">, file: string | undefined, onChange: () => void) {
		this.#settings = settings;
		this.#file = file;
		this.#onChange = onChange;
	}

	/** Returns undefined if the result depends on where HAProxy runs, and that is not known yet. */
	apply(records: readonly ServiceInstanceRecord[]): readonly LeasedRecord[] | undefined {
		if (this.#file === undefined || !records.some(findLease)) return records;

		this.#watching ??= this.#watch(this.#file);
		if (this.#isProxyLocal === undefined) return undefined;
		if (!this.#isProxyLocal) return records;

		return records.map((record) => {
			const lease = findLease(record);
			if (lease === undefined) return record;
			return { ...record, Address: lease, Comment: describeLease(record.ID, record.ServiceMeta) };
		});
	}

	/** Resolves when the watch has ended, after the signal of the settings was aborted. */
	async closed(): Promise<void> {
		await this.#watching;
	}

	async #watch(file: string): Promise<void> {
		for await (const { value } of follow({ ...this.#settings, dependency: localProxyDependency("haproxy", file) })) {
			if (value === this.#isProxyLocal) continue;
			this.#isProxyLocal = value as boolean;
			this.#onChange();
		}
	}
}
