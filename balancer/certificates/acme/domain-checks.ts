import { InOrder } from "../../../lib/async/in-order.ts";
import { parseHostRecord } from "../order-records.ts";
import { storeKeys } from "../store-keys.ts";
import type { WorkDependencies } from "./host-work.ts";
import { afterCheck } from "./schedule.ts";

/** The maximum number of operations in a transaction. */
const writesMax = 64;

interface Batch {
	/** The problem to store, by the key of the domain's record. */
	readonly problems: Map<string, string>;
	readonly written: Promise<unknown>;
}

/**
 * Stores why the domains of services fail their reachability checks. Each write makes all balancers reread all records,
 * and thousands of domains can fail together, so the results that arrive during one write share the next. They are not
 * logged, because a domain's DNS is up to a customer.
 */
export class FailedDomainChecks {
	readonly #deps: Pick<WorkDependencies, "records" | "caHash" | "clock">;
	readonly #writes = new InOrder();
	/** The batch that still takes results. */
	#open: Batch | undefined;

	constructor(deps: Pick<WorkDependencies, "records" | "caHash" | "clock">) {
		this.#deps = deps;
	}

	/** Resolves once the result is stored. Throws the errors of the KV store. */
	async record(host: string, problem: string): Promise<void> {
		const key = storeKeys.host(host, this.#deps.caHash);
		const { checkProblem, dnsProblem } = parseHostRecord(this.#deps.records.get(key));
		if (checkProblem === problem && dnsProblem === undefined) return;

		if (this.#open === undefined || this.#open.problems.size === writesMax) {
			const problems = new Map([[key, problem]]);
			const written = this.#writes.run(() => {
				if (this.#open?.problems === problems) this.#open = undefined;
				return this.#write(problems);
			});
			this.#open = { problems, written };
		}

		this.#open.problems.set(key, problem);
		await this.#open.written;
	}

	#write(problems: Batch["problems"]): Promise<boolean> {
		const { records, clock } = this.#deps;
		return records.update([...problems.keys()], () => {
			const nowMs = clock.nowMs();
			const changes = [...problems].flatMap(([key, problem]) => {
				const record = parseHostRecord(records.get(key));
				// The result no longer matters if the domain has received a certificate in the meantime.
				return nowMs < (record.certificate?.renewAtMs ?? 0) ? [] : [[key, afterCheck(record, problem, nowMs)] as const];
			});
			return changes.length === 0 ? undefined : Object.fromEntries(changes);
		});
	}
}
