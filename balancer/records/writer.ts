import type { Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ToolProblem } from "../../protocol/api/index.ts";
import type { RecordLedger } from "../../protocol/routes/dns-records.ts";
import { type HostChange, type HostProvider, markName, withParents } from "../dns/host-records.ts";
import type { DnsRecord } from "../dns/message.ts";
import { DnsError, type DnsProvider } from "../dns/provider.ts";
import type { RecordCoordinator } from "./coordinator.ts";
import type { RecordNeed } from "./names.ts";
import { type HostPlan, planHost } from "./plan.ts";
import { sendChanges } from "./send-changes.ts";

/**
 * Limits the lists of hosts in the ledger, which is the KV key in which each lock holder passes its state on to the
 * next.
 */
const namesMax = 5_000;
/** Limits the ledger's list of the addresses that the cluster has used. */
const knownAddressesMax = 500;
const nameLengthMax = 253;
/**
 * How long to wait before a host is read again, for each kind of result:
 * - `correct`: its records are as they should be.
 * - `foreign`: it has records that this cluster did not create.
 * - `blocked`: its records cannot be managed, for example because it belongs to another zone.
 * - `failed`: a request to the provider has failed.
 */
const recheckMs = { correct: 300_000, foreign: 60_000, blocked: 60_000, failed: 15_000 };

export interface WriterDependencies {
	readonly provider: Pick<DnsProvider, "findZone"> & HostProvider;
	readonly coordinator: Pick<RecordCoordinator, "updateLedger" | "confirm" | "endAdoption">;
	readonly domains: readonly string[];
	readonly clock: Clock;
	readonly random: Random;
	readonly log: Logger;
	readonly signal: AbortSignal;
}

/** The desired state of the DNS records. */
export interface RecordGoal {
	/** The hosts and wildcards that must resolve to the balancers. */
	readonly names: ReadonlyMap<string, RecordNeed>;
	/** The addresses that they should resolve to. */
	readonly addresses: readonly string[];
	/** The hosts whose foreign records may be replaced, because the user has run `disco routes adopt`. */
	readonly adoptions: readonly string[];
}

interface HostResult {
	readonly kind: keyof typeof recheckMs;
	readonly reason?: string;
}

/**
 * Brings the provider's records in line with the goal while this balancer holds the lock. It reads each host's records
 * before changing them.
 */
export class RecordWriter {
	readonly #deps: WriterDependencies;
	/**
	 * The last result for each host. `key` identifies the goal that produced it, and `dueMs` is the time of the next
	 * check.
	 */
	readonly #results = new Map<string, HostResult & { readonly key: string; readonly dueMs: number }>();

	constructor(deps: WriterDependencies) {
		this.#deps = deps;
	}

	get hasFailures(): boolean {
		return this.#hostsWithResult("failed").length > 0;
	}

	/**
	 * Returns one problem for each host with foreign records, and one for each distinct reason why an update has failed.
	 */
	problems(): readonly ToolProblem[] {
		const hostsByReason = new Map<string, string[]>();
		const foreign: ToolProblem[] = [];

		for (const [name, { kind, reason }] of this.#results) {
			if (reason === undefined) continue;
			if (kind === "foreign") {
				foreign.push({
					Code: "dns-record-foreign",
					Text: `${name} has DNS records that this cluster did not create and will not change: ${reason}`,
					Advice: `to replace them, run: disco routes adopt ${name.startsWith("*") ? `'${name}'` : name}`,
				});
			} else if (hostsByReason.has(reason)) hostsByReason.get(reason)?.push(name);
			else hostsByReason.set(reason, [name]);
		}

		const failures = [...hostsByReason].map(
			([reason, [first, ...more]]): ToolProblem => ({
				Code: "dns-records-failed",
				Text: `failed to update the DNS records of ${first}${more.length > 0 ? ` and ${more.length} more` : ""}: ${reason}`,
			}),
		);
		return [...failures, ...foreign];
	}

	/**
	 * Updates the hosts that are due for a check, and returns false if there was nothing to do. `lastLedger` is the
	 * ledger as the caller last read it. Throws if the lock cannot be confirmed.
	 */
	async update(goal: RecordGoal, lastLedger: RecordLedger): Promise<boolean> {
		const { coordinator, random } = this.#deps;
		const { addresses, adoptions } = goal;
		if (addresses.length === 0) return false;

		// Hosts that are only in the ledger have lost their route, so their records must be deleted.
		const allNames = new Set([...lastLedger.Names, ...goal.names.keys()]);
		for (const name of this.#results.keys()) if (!allNames.has(name)) this.#results.delete(name);

		const dueNames = [...allNames].filter((name) => this.#isDue(name, goal));
		if (dueNames.length === 0 && addresses.join() === lastLedger.Addresses.join()) return false;

		// Store the addresses before any record uses them, because only records with a `Known` address count as ours.
		const ledger = await coordinator.updateLedger(({ Owner, Known }) => ({
			Owner: Owner || Buffer.from(random.bytes(8)).toString("hex"),
			Addresses: addresses,
			Known: [...Known.filter((each) => !addresses.includes(each)), ...addresses].slice(-knownAddressesMax),
		}));

		for (const name of dueNames)
			if (!isShortEnough(name))
				this.#saveResult(name, { kind: "blocked", reason: "the name is too long for its TXT record" }, goal);

		const dueDomains = new Set(dueNames.flatMap((name) => this.#findDomain(name) ?? []));
		for (const domain of dueDomains) {
			const names = dueNames.filter((name) => this.#findDomain(name) === domain && isShortEnough(name));
			try {
				const results = await this.#updateDomain(domain, names, goal, ledger);
				for (const [name, result] of results) this.#saveResult(name, result, goal);
			} catch (error) {
				if (!(error instanceof DnsError)) throw error;
				for (const name of names) this.#saveResult(name, { kind: "failed", reason: error.message }, goal);
			}
		}

		await coordinator.updateLedger(() => ({
			Foreign: this.#hostsWithResult("foreign").slice(0, namesMax),
			...(!this.hasFailures && { Written: addresses }),
		}));
		for (const name of adoptions) if (this.#results.get(name)?.kind === "correct") await coordinator.endAdoption(name);
		return true;
	}

	/** Returns the managed domain that contains a host, or undefined if the host is outside all of them. */
	#findDomain(name: string): string | undefined {
		return withParents(name).find((candidate) => this.#deps.domains.includes(candidate));
	}

	/** Returns whether a host in a managed domain must be checked, because its goal has changed or its result is old. */
	#isDue(name: string, goal: RecordGoal): boolean {
		const lastResult = this.#results.get(name);
		const isOutdated = lastResult?.key !== goalKey(name, goal) || lastResult.dueMs <= this.#deps.clock.monotonicMs();
		return isOutdated && this.#findDomain(name) !== undefined;
	}

	#saveResult(name: string, result: HostResult, goal: RecordGoal): void {
		// Round the due time up to a multiple of the interval. Each round lists the whole zone, so it is cheaper if many
		// hosts become due together.
		const intervalMs = recheckMs[result.kind];
		const dueMs = (Math.floor(this.#deps.clock.monotonicMs() / intervalMs) + 1) * intervalMs;
		this.#results.set(name, { ...result, key: goalKey(name, goal), dueMs });
	}

	async #updateDomain(
		domain: string,
		names: readonly string[],
		goal: RecordGoal,
		ledger: RecordLedger,
	): Promise<ReadonlyMap<string, HostResult>> {
		const { provider, coordinator, log } = this.#deps;
		const zone = await provider.findZone(domain);
		if (zone === undefined) throw new DnsError(`the DNS provider has no zone for ${domain}`);

		const plans = (await provider.readHosts(zone, names)).map((host) =>
			planHost(
				host,
				{ need: goal.names.get(host.name) ?? "no-route", adopts: goal.adoptions.includes(host.name) },
				ledger,
			),
		);
		const managedNames = plans.filter(({ isOurs }) => isOurs).map(({ host }) => host.name);
		const unmanagedNames = plans.filter(({ isOurs }) => !isOurs).map(({ host }) => host.name);

		// Add the hosts to the ledger before creating their records, so that the next lock holder knows about them even if
		// this machine fails now.
		const updatedLedger = await coordinator.updateLedger(({ Names }) => ({
			Names: [...new Set([...Names, ...managedNames])].slice(0, namesMax),
		}));
		const listed = new Set(updatedLedger.Names);
		// A host that did not fit in the ledger gets no records, because they would never be cleaned up.
		const fitsInLedger = ({ isOurs, host }: HostPlan) => !isOurs || listed.has(host.name);

		const send = async (batch: readonly HostChange[]) => {
			await coordinator.confirm();
			await provider.changeHosts(zone, batch);
			for (const { host, add, remove } of batch)
				log.info(
					`changed the DNS records of ${host.name}: added ${formatRecords(add)}; removed ${formatRecords(remove)}`,
				);
		};
		const rejected = await sendChanges(plans.filter(fitsInLedger), send, this.#deps);

		// A host whose change was rejected may still have our records, so it stays in the ledger.
		const released = new Set(unmanagedNames.filter((name) => !rejected.has(name)));
		await coordinator.updateLedger(({ Names }) => ({ Names: Names.filter((name) => !released.has(name)) }));

		const ledgerFull: HostResult = { kind: "blocked", reason: `the limit is ${namesMax} hosts; use a wildcard` };
		return new Map(
			plans.map((plan) => [
				plan.host.name,
				fitsInLedger(plan) ? toHostResult(plan, rejected.get(plan.host.name)) : ledgerFull,
			]),
		);
	}

	#hostsWithResult(resultKind: HostResult["kind"]): readonly string[] {
		return [...this.#results].filter(([, { kind }]) => kind === resultKind).map(([name]) => name);
	}
}

/** Returns a string that changes whenever the goal for this host changes. */
function goalKey(name: string, goal: RecordGoal): string {
	return [goal.names.get(name), goal.adoptions.includes(name), goal.addresses].join();
}

/** Returns whether the name of the host's TXT marker fits the length limit of DNS. */
function isShortEnough(name: string): boolean {
	return markName(name).length <= nameLengthMax;
}

function toHostResult({ host, foreign }: HostPlan, rejection: string | undefined): HostResult {
	if (rejection !== undefined) return { kind: "failed", reason: rejection };
	if (host.obstacle !== undefined) return { kind: "blocked", reason: host.obstacle };
	return foreign.length > 0 ? { kind: "foreign", reason: formatRecords(foreign) } : { kind: "correct" };
}

function formatRecords(records: readonly DnsRecord[]): string {
	return (
		records
			.map(({ type, value }) => `${type} ${value}`)
			.sort()
			.join(", ") || "none"
	);
}
