import type { Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { CheckContent, ServiceRecord } from "../endpoints/index.ts";
import { type CatalogWriterOptions, createCatalogWriter, type PresentUnit } from "./catalog-writer.ts";
import { nodeUnit } from "./desired-unit.ts";
import { createOutputDelays } from "./output-delays.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { createUnitWrites, isRetryable, retryPauseMs, type UnitWritesOptions } from "./unit-writes.ts";

export interface CatalogSyncOptions extends Omit<CatalogWriterOptions, "isOutputDelayed">, UnitWritesOptions {
	/** Maximum time that `write` waits for the catalog. Default: 2 s. */
	readonly syncWaitMs?: number;
	/**
	 * Time between two full comparisons in a small cluster, before jitter (default: 60 s). Larger clusters use
	 * `scaleComparisonIntervalMs`.
	 */
	readonly compareIntervalMs?: number;
	/**
	 * How long a check's new output may wait before it is written, if the check's status is unchanged
	 * (`check_update_interval`). Default: 5 min; 0 means no delay.
	 */
	readonly outputWaitMs?: number;
	/** Returns the current number of agents in the pool. */
	readonly clusterSize: () => number;
}

/**
 * Implements anti-entropy: keeps this node's entries in the catalog equal to the agent's registration table, which is
 * authoritative. Changes are written immediately. A periodic full comparison repairs differences that other clients or
 * network failures have caused.
 *
 * Entries are written in units. A unit is a service with its checks, and is named after the service's ID. One more
 * unit, `nodeUnit`, holds the checks of the node itself.
 */
export interface CatalogSync {
	/**
	 * Writes the named units. If `checkIds` is given, only those checks have changed. Waits at most `syncWaitMs`; if
	 * there is no leader, the change is written later.
	 */
	write(units: Iterable<string>, checkIds?: readonly string[]): Promise<void>;
	/**
	 * Starts a batch of writes. The returned `write` resolves without waiting for the catalog. Call `waitForWrites`
	 * afterwards to wait for all of them, for at most `syncWaitMs` in total.
	 */
	batch(): { readonly write: CatalogSync["write"]; readonly waitForWrites: () => Promise<void> };
	/**
	 * Writes the new result of a check. If only the output changed, the write is delayed, because probes that print the
	 * time would otherwise cause a write on every run. The first output is not delayed.
	 */
	writeResult(before: CheckContent, current: CheckContent): void;
	/** Cancels the delayed write of a check's output. Called when the check is registered again or removed. */
	forgetOutput(checkId: string): void;
	/**
	 * Compares everything and writes the differences. Resolves when they are written. Fails if the catalog cannot be
	 * read.
	 */
	compare(): Promise<void>;
	/**
	 * Runs a comparison now, and then periodically until `close`. `urgent` names the units whose entries in the catalog
	 * currently mislead clients, such as containers at outdated addresses. Until those are corrected, the catalog counts
	 * as "behind", and failures are retried quickly. Resolves when the catalog has caught up, or has rejected the
	 * request. The urgent units are written when `released` resolves, after which `isHeld` must return false.
	 */
	start(urgent: readonly string[], released?: Promise<void>): Promise<void>;
	/** Returns whether the catalog is still behind, that is, whether the promise from `start` is still pending. */
	isBehind(): boolean;
	/** Waits at most `syncWaitMs` for the promise from `start`. */
	awaitCatchUp(): Promise<void>;
	close(): void;
}

const syncWaitMsDefault = 2_000;
const compareIntervalMsDefault = 60_000;
const outputWaitMsDefault = 5 * 60_000;

/** Up to this cluster size, the time between comparisons is `compareIntervalMs`. */
const scalingThreshold = 128;

/**
 * Returns the time between two full comparisons. The load on the servers grows with the number of agents, so each
 * doubling above 128 agents adds one interval, as described in Consul's documentation.
 */
export function scaleComparisonIntervalMs(intervalMs: number, clusterSize: number): number {
	if (clusterSize <= scalingThreshold) return intervalMs;
	return intervalMs * (1 + Math.ceil(Math.log2(clusterSize / scalingThreshold)));
}

export function createCatalogSync(options: CatalogSyncOptions): CatalogSync {
	const { identity, table, endpoints, clock, random, logger } = options;
	const outputWaitMs = options.outputWaitMs ?? outputWaitMsDefault;
	const outputDelays = createOutputDelays(clock, random, outputWaitMs);
	const writer = createCatalogWriter({ ...options, isOutputDelayed: outputDelays.isWaiting });

	let isBehind = false;
	let onCaughtUp = () => {};
	const caughtUp = new Promise<void>((resolve) => {
		onCaughtUp = resolve;
	});
	const units = createUnitWrites(writer, options, () => isBehind);

	let nextComparison: Timer | undefined;
	let urgentWrites: Promise<unknown> = Promise.resolve();
	let failures = 0;
	let hasComparedAll = false;
	let incompleteCount = 0;
	let closed = false;

	function pushAll(changed: Iterable<string>, checkIds?: readonly string[]): Promise<unknown> {
		return Promise.all([...changed].map((unit) => units.push(unit, checkIds)));
	}

	/** Waits for `done`, but no longer than `syncWaitMs`. A timeout is not an error. */
	async function waitWithTimeout(done: Promise<unknown>): Promise<void> {
		let timer: Timer | undefined;
		const timeout = new Promise<void>((resolve) => {
			timer = clock.after(options.syncWaitMs ?? syncWaitMsDefault, resolve);
		});

		await Promise.race([done, timeout]);
		timer?.cancel();
	}

	/**
	 * Runs a full comparison. Resolves with false if it skipped a unit that was being written and has never been
	 * compared. The catalog may still hold outdated entries for that unit, so another comparison is needed.
	 */
	async function compare(): Promise<boolean> {
		const finishComparison = units.beginComparison();
		const token = options.tokens?.forAgent() ?? "";
		const read = { datacenter: "", token, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;

		const [node, checks] = await Promise.all([
			endpoints.catalog.node(identity.node, read),
			endpoints.health.node(identity.node, read),
		]);
		if (closed) return true;

		const services = node.value?.services ?? [];
		adoptOverriddenTags(table, services);
		writer.observeNode(node.value?.node);

		const skipLeaderRecords = options.own === undefined;
		const catalogUnits = groupByUnit(services, checks.value, skipLeaderRecords);
		return finishComparison(catalogUnits, [nodeUnit, ...table.services.keys()]);
	}

	/** Marks the catalog as caught up, as soon as the urgent writes have finished. */
	function endCatchUp(): void {
		void urgentWrites.then(() => {
			isBehind = false;
			onCaughtUp();
		});
	}

	function scheduleComparison(delayMs: number): void {
		if (closed) return;

		nextComparison = clock.after(delayMs, () => {
			compare().then(
				(isComplete) => {
					failures = 0;
					// The catalog may hold entries from before the start, until one comparison has skipped nothing.
					if (!isComplete && (isBehind || !hasComparedAll))
						return scheduleComparison(retryPauseMs(isBehind ? 1 : ++incompleteCount, random, isBehind));
					hasComparedAll = true;
					endCatchUp();

					const intervalMs = options.compareIntervalMs ?? compareIntervalMsDefault;
					scheduleComparison(scaleComparisonIntervalMs(intervalMs, options.clusterSize()) * (1 + random.next()));
				},
				(error: unknown) => {
					failures++;
					if (failures === 1) logger.info("failed to read the catalog; retrying", { error: errorMessage(error) });

					// Do not make clients wait for a comparison that cannot succeed. The comparison uses the agent's own token,
					// which may be rejected even though the urgent writes, with the services' tokens, are accepted.
					if (!isRetryable(error)) endCatchUp();
					scheduleComparison(retryPauseMs(failures, random, isBehind));
				},
			);
		});
	}

	return {
		write: (changed, checkIds) => waitWithTimeout(pushAll(changed, checkIds)),

		batch() {
			const writes: Promise<unknown>[] = [];
			return {
				write: async (changed, checkIds) => void writes.push(pushAll(changed, checkIds)),
				waitForWrites: () => waitWithTimeout(Promise.all(writes)),
			};
		},

		writeResult(before, { checkId, serviceId, status }) {
			const push = () => void units.push(serviceId, [checkId]);
			const isOnlyOutputUpdate = before.status === status && before.output !== "";
			if (isOnlyOutputUpdate && outputWaitMs > 0) {
				outputDelays.delay(checkId, push);
				return;
			}

			outputDelays.cancel(checkId);
			push();
		},

		forgetOutput: outputDelays.cancel,
		compare: async () => void (await compare()),

		start(urgent, released = Promise.resolve()) {
			isBehind = urgent.length > 0;
			if (!isBehind) onCaughtUp();
			urgentWrites = released.then(() => pushAll(urgent));
			scheduleComparison(0);
			return caughtUp;
		},

		isBehind: () => isBehind,
		awaitCatchUp: () => waitWithTimeout(caughtUp),

		close() {
			closed = true;
			nextComparison?.cancel();
			outputDelays.close();
			units.close();
		},
	};
}

/**
 * Copies tags from the catalog to the table for services with `EnableTagOverride`, whose tags other clients may change.
 */
function adoptOverriddenTags(table: RegistrationTable, present: readonly ServiceRecord[]): void {
	for (const { id, tags } of present) {
		const local = table.services.get(id);
		if (local?.content.enableTagOverride !== true) continue;
		table.setService({ ...local, content: Object.freeze({ ...local.content, tags }) });
	}
}

/**
 * The service that each server registers for itself. It belongs to the node's unit instead of having a unit of its own.
 */
const serverServiceId = "consul";
/** The check that the leader maintains from gossip. */
const gossipCheckId = "serfHealth";

/**
 * Groups the node's catalog records by unit. With `skipLeaderRecords`, leaves out the `consul` service and the
 * `serfHealth` check, so that the agent does not remove these records when the leader maintains them.
 */
function groupByUnit(
	services: readonly ServiceRecord[],
	checks: readonly CheckContent[],
	skipLeaderRecords: boolean,
): Map<string, PresentUnit> {
	const units = new Map<string, PresentUnit>();
	const ensureUnit = (serviceId: string) => {
		const name = serviceId === serverServiceId ? nodeUnit : serviceId;
		const unit = units.get(name) ?? { checks: new Map<string, CheckContent>() };
		units.set(name, unit);
		return unit;
	};

	for (const service of services) {
		if (!skipLeaderRecords || service.id !== serverServiceId) ensureUnit(service.id).service = service;
	}
	for (const check of checks) {
		if (!skipLeaderRecords || check.checkId !== gossipCheckId)
			ensureUnit(check.serviceId).checks.set(check.checkId, check);
	}
	return units;
}
