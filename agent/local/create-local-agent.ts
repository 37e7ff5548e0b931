import type { MaybePromise } from "../../lib/async/in-slices.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Endpoints } from "../endpoints/index.ts";
import { type CatalogSyncOptions, createCatalogSync } from "./catalog-sync.ts";
import { type CheckHealthOptions, createCheckHealth } from "./check-health.ts";
import type { AgentMemberRecord, LocalAgent, ReportCheck } from "./local-agent.ts";
import type { LocalStore } from "./local-store.ts";
import { withoutOldAddresses } from "./old-addresses.ts";
import { createRegistrationTable, type RegistrationTable } from "./registration-table.ts";
import { createRegistrations, type Registrations } from "./registrations.ts";
import { restoreRegistrations } from "./restore.ts";
import { type ContainerRule, createUnconfirmedCheck, isStoredOnDisk, needsConfirmation } from "./unconfirmed.ts";

type HealthSettings = "openRunner" | "outputSizeBytesMax" | "discardOutput" | "deregisterAfterMsMin";

export interface LocalAgentOptions
	extends Omit<CatalogSyncOptions, "table" | "clusterSize">,
		Pick<CheckHealthOptions, HealthSettings>,
		ContainerRule {
	readonly store: LocalStore;
	readonly members: () => readonly AgentMemberRecord[];
	/**
	 * Whether checks that are restored from disk may run commands. For new checks, `agent/registration` makes this
	 * decision.
	 */
	readonly scriptChecks: boolean;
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
	/**
	 * Wraps the endpoints for this agent's clients, so that they do not return those possibly outdated addresses before
	 * `caughtUp` resolves.
	 */
	withoutOldAddresses<Wrapped extends Endpoints>(endpoints: Wrapped): Wrapped;
	/**
	 * Calls `change`, which can make many changes without waiting for the catalog after each one. Resolves when `change`
	 * has finished. The result is a function that waits until all of the changes are in the catalog.
	 */
	inBatch(change: (batch: Batch) => Promise<void>): Promise<() => Promise<void>>;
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
	const sync = createCatalogSync({ ...options, table, clusterSize: () => options.members().length });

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
	const registrations = createRegistrations({ table, store, health, sync });

	await restoreRegistrations({ table, store, health, scriptChecks }, { clock, logger });

	// Containers may have new addresses after a restart, so they stay critical until they are registered again.
	const containers = [...table.services.values()].filter(({ content }) => needsConfirmation(content, options));
	for (const service of containers) health.add(createUnconfirmedCheck(service), { restored: true });
	const caughtUp = sync.start(containers.map(({ content }) => content.id));

	return {
		...registrations,
		nodeName: identity.node,
		services: () => table.services,
		checks: () => table.checks,
		updateTtlCheck: health.reportTtl,
		members: options.members,
		onChange: table.onChange,
		reportCheck: health.report,
		compare: sync.compare,
		caughtUp,
		withoutOldAddresses: (endpoints) =>
			withoutOldAddresses(endpoints, { ...options, nodeName: identity.node, table, sync }),

		async inBatch(change) {
			const { write, waitForWrites } = sync.batch();
			const batch = createRegistrations({ table, store, health, sync: { write } });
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
		},

		close() {
			health.close();
			sync.close();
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
