import type { MaybePromise } from "../../lib/async/in-slices.ts";
import { errorMessage } from "../../lib/errors.ts";
import { maintenanceId } from "../registration/index.ts";
import { type CatalogSync, type CatalogSyncOptions, createCatalogSync } from "./catalog-sync.ts";
import { type CheckHealthOptions, createCheckHealth } from "./check-health.ts";
import { createConfirmationWait } from "./confirmation-wait.ts";
import type { AgentMemberRecord, LocalAgent, ReportCheck } from "./local-agent.ts";
import type { LocalStore } from "./local-store.ts";
import { type OldAddresses, trackOldAddresses } from "./old-addresses.ts";
import { Overrides } from "./overrides.ts";
import { createRegistrationTable, type RegistrationTable } from "./registration-table.ts";
import { createRegistrations, hasRequestedDrain, type Registrations } from "./registrations.ts";
import { restoreRegistrations } from "./restore.ts";
import type { PreviousRun } from "./resume-checks.ts";
import { withStandby } from "./standby.ts";
import { type ContainerRule, createUnconfirmedCheck, isStoredOnDisk, needsConfirmation } from "./unconfirmed.ts";

type HealthSettings = "openRunner" | "outputSizeBytesMax" | "discardOutput" | "deregisterAfterMsMin";

export interface LocalAgentOptions
	extends Omit<CatalogSyncOptions, "table" | "clusterSize" | "isHeld">,
		Pick<CheckHealthOptions, HealthSettings>,
		ContainerRule {
	readonly store: LocalStore;
	readonly members: () => readonly AgentMemberRecord[];
	/**
	 * Whether checks that are restored from disk may run commands. For new checks, `agent/registration` makes this
	 * decision.
	 */
	readonly scriptChecks: boolean;
	/** Set after a quick restart. Checks then keep their statuses, and containers get time to be confirmed. */
	readonly previousRun?: PreviousRun | undefined;
}

/** The registrations that a reload keeps. */
interface KeptRegistrations {
	readonly serviceIds: ReadonlySet<string>;
	readonly checkIds: ReadonlySet<string>;
}

/** The operations that are available inside `inBatch`. */
export interface Batch extends Registrations {
	/**
	 * Removes the services and checks that came from configuration files and are not in `keep`. With `includeApi`, also
	 * removes those that were registered through the API. Used by reloads.
	 */
	dropOthers(keep: KeptRegistrations, includeApi: boolean, pause?: Pause): Promise<void>;
}

/** Extends `LocalAgent` with methods that only `agent/runtime` and tests use. */
export interface RunningLocalAgent extends LocalAgent {
	/** Records the result of a probe. Unknown IDs are ignored, because the check may have just been removed. */
	readonly reportCheck: ReportCheck;
	/** Compares everything with the catalog now. */
	compare(): Promise<void>;
	/**
	 * After a restart, the addresses of restored containers may be outdated, so these services are critical until they
	 * are registered again. This promise resolves once the catalog shows them as critical or has their new addresses.
	 */
	readonly caughtUp: Promise<void>;
	/** Identifies those possibly outdated addresses for `withoutOldAddresses`, until `caughtUp` resolves. */
	readonly oldAddresses: OldAddresses;
	/** Starts the time that the registrator has to confirm the containers. Call it when the HTTP API is open. */
	startConfirmationTimer(): void;
	/** Returns the times at which the TTL checks expire, by check ID. */
	ttlExpiries(): ReadonlyMap<string, number>;
	/**
	 * Calls `change`, which can make many changes without waiting for the catalog after each one. Resolves when `change`
	 * has finished. The result is a function that waits until all of the changes are in the catalog. With
	 * `isStartup`, the checks that it registers continue with their statuses from before the restart.
	 */
	inBatch(
		change: (batch: Batch) => Promise<void>,
		options?: { readonly isStartup: boolean },
	): Promise<() => Promise<void>>;
	/**
	 * Returns the number of registrations that are stored on disk, or undefined while files are being written or removed.
	 */
	storedCount(): number | undefined;
	/** Rewrites the files of all registrations. Used after the files have been deleted externally. */
	saveAgain(): Promise<void>;
	/** Stops checks, timers and anti-entropy, but keeps the files on disk. Idempotent. */
	close(): void;
}

/**
 * Wires up the modules in this directory: the registration table, the functions that change it, check results and
 * catalog sync. Loads the stored registrations, and starts the checks and anti-entropy. Fails with
 * `LOCAL_STATE_CORRUPT`.
 */
export async function createLocalAgent(options: LocalAgentOptions): Promise<RunningLocalAgent> {
	const { identity, store, clock, logger, scriptChecks } = options;
	const table = createRegistrationTable();
	const sync: CatalogSync = createCatalogSync({
		...options,
		table,
		clusterSize: () => options.members().length,
		isHeld: (unit) => confirmation.isHeld(unit),
	});

	const health = createCheckHealth({
		...options,
		nodeName: identity.node,
		defaultToken: () => options.tokens?.forRequests() ?? "",
		table,
		sync,
		deregister(service, check) {
			logger.info("deregistering a service because its check was critical for too long", { check, service });
			registrations.deregisterService(service).catch((error: unknown) => {
				logger.error("failed to deregister the service of a critical check", { error: errorMessage(error) });
			});
		},
	});
	const overrides = new Overrides(store);
	const registrations = createRegistrations({ table, store, health, overrides, sync });
	const confirmation = createConfirmationWait({ table, health, clock, logger });

	const resumeCheck = await restoreRegistrations({ table, store, health, overrides, scriptChecks }, options);

	// Containers may have new addresses after a restart, so they are critical until they are registered again. After a
	// quick restart, the catalog learns that only if the registrator does not confirm them in time.
	const containers = [...table.services.values()].filter(({ content }) => needsConfirmation(content, options));
	if (options.previousRun !== undefined) confirmation.hold(containers);
	else for (const service of containers) health.add(createUnconfirmedCheck(service), { restored: true });

	const containerIds = containers.map(({ content }) => content.id);
	// No registrator has seen these containers stop, so their drains end here.
	for (const id of options.previousRun === undefined ? containerIds : []) {
		if (!hasRequestedDrain(table, id)) continue;
		health.remove(maintenanceId(id));
		await store.removeCheck(maintenanceId(id));
	}

	const caughtUp = sync.start(containerIds, confirmation.untilReleased());

	return {
		...registrations,
		...withStandby({ ...registrations, updateTtlCheck: health.reportTtl }, table, clock),
		nodeName: identity.node,
		services: () => table.services,
		checks: () => table.checks,
		updateTtlCheck: health.reportTtl,
		members: options.members,
		onChange: table.onChange,
		reportCheck: health.report,
		compare: sync.compare,
		caughtUp,
		oldAddresses: trackOldAddresses({ ...options, nodeName: identity.node, table, sync, confirmation }),
		startConfirmationTimer: confirmation.startTimer,
		ttlExpiries: () => health.ttlExpiries,

		async inBatch(change, { isStartup } = { isStartup: false }) {
			const { write, waitForWrites } = sync.batch();
			const batchHealth = isStartup ? { ...health, add: resumeCheck } : health;
			const batch = createRegistrations({ table, store, health: batchHealth, overrides, sync: { write } });
			await change({
				...batch,
				dropOthers: (keep, includeApi, pause) => dropOthers(table, batch, keep, { includeApi, pause }),
			});
			return waitForWrites;
		},

		storedCount() {
			if (store.isChanging()) return undefined;
			const services = [...table.services.values()].filter(({ source }) => source === "api");
			return services.length + [...table.checks.values()].filter(isStoredOnDisk).length;
		},

		async saveAgain() {
			// Look each record up just before writing it. It may have been removed during an earlier write, and writing its
			// file would then bring it back at the next start.
			for (const id of [...table.services.keys()]) {
				const service = table.services.get(id);
				if (service?.source === "api") await store.saveService(service);
			}

			for (const id of [...table.checks.keys()]) {
				const check = table.checks.get(id);
				if (check !== undefined && isStoredOnDisk(check)) await store.saveCheck(check);
			}
			await overrides.saveAgain();
		},

		close() {
			health.close();
			sync.close();
			confirmation.close();
		},
	};
}

/** Called between two removals, so that the caller can yield to the event loop during a long reload. */
type Pause = () => MaybePromise<void>;

/** Implements `Batch.dropOthers`. */
async function dropOthers(
	table: RegistrationTable,
	registrations: Registrations,
	keep: KeptRegistrations,
	{ includeApi, pause }: { readonly includeApi: boolean; readonly pause: Pause | undefined },
): Promise<void> {
	const isRemovable = ({ source }: { readonly source: string }) => source === "file" || includeApi;

	for (const [id, service] of [...table.services]) {
		if (keep.serviceIds.has(id) || !isRemovable(service)) continue;
		await pause?.();
		// A client may have replaced or removed the service in the meantime.
		const latest = table.services.get(id);
		if (latest !== undefined && isRemovable(latest)) await registrations.deregisterService(id);
	}

	for (const [id, check] of [...table.checks]) {
		// The check may have been removed with its service.
		if (!table.checks.has(id) || keep.checkIds.has(id) || keep.serviceIds.has(check.current.serviceId)) continue;
		if (isRemovable(table.checks.get(id) ?? check)) await registrations.deregisterCheck(id);
		await pause?.();
	}
}
