import type { LeftOutInstance } from "../../protocol/api/index.ts";
import {
	type DefaultProtection,
	defaultProtectionDependency,
	type ServiceInstanceRecord,
} from "../dependencies/index.ts";
import { mayServe } from "../functions/index.ts";
import { type FollowSettings, follow } from "./catalog.ts";

/** The instances that a backend may serve, and the reason for each of the others. */
export interface AllowedInstances {
	readonly records: readonly ServiceInstanceRecord[];
	readonly leftOut: readonly LeftOutInstance[];
}

/**
 * Keeps instances with a protected route out of backends, by the same rule as `entriesFor`. The default option set can
 * protect all routes, so it is watched as soon as an instance has a route.
 */
export class ProtectionFilter {
	readonly #settings: Omit<FollowSettings, "dependency">;
	readonly #onChange: () => void;
	#defaultProtection: DefaultProtection | undefined;
	#watching: Promise<void> | undefined;

	/** `onChange` is called when `filter` may return a different result. */
	constructor(settings: Omit<FollowSettings, "dependency">, onChange: () => void) {
		this.#settings = settings;
		this.#onChange = onChange;
	}

	/** Returns undefined if the result depends on the default option set, and that has not been read yet. */
	filter(all: readonly ServiceInstanceRecord[]): AllowedInstances | undefined {
		let isUnknown = false;
		const readDefault = () => {
			this.#watching ??= this.#watch();
			isUnknown = this.#defaultProtection === undefined;
			return this.#defaultProtection;
		};

		const leftOut: LeftOutInstance[] = [];
		const records = all.filter((record) =>
			mayServe(record, readDefault, (Reason) => leftOut.push({ Node: record.Node, ID: record.ID, Reason })),
		);
		return isUnknown ? undefined : { records, leftOut };
	}

	/** Resolves when the watch has ended, after the signal of the settings was aborted. */
	async closed(): Promise<void> {
		await this.#watching;
	}

	async #watch(): Promise<void> {
		for await (const { value } of follow({ ...this.#settings, dependency: defaultProtectionDependency })) {
			if (value === this.#defaultProtection) continue;
			this.#defaultProtection = value as DefaultProtection;
			this.#onChange();
		}
	}
}
