import { Backoff } from "../../lib/async/backoff.ts";
import type { Clock, Timer } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Fields, Logger } from "../../lib/log/index.ts";
import type { Backend } from "../backends/backend.ts";
import type { Operation, Outcome, Reconciler } from "../reconcile/types.ts";
import type { ContainerTimes } from "../report/container-times.ts";
import { createDeduplicatedLog } from "../report/deduplicated-log.ts";
import type { SyncStatus } from "../report/status.ts";
import { runAndLogErrors } from "./guarded.ts";

/** Maximum number of concurrent writes. */
const operationsMax = 16;
const reconnectDelayMsFirst = 250;
/**
 * The longest wait between attempts to reach the registry. It is short because a restarted agent does not serve a
 * container's services until they are registered again.
 */
const reconnectDelayMsMax = 1_000;

/** The log wording and the counter for each kind of operation. */
const successMessages = { register: "registered", condition: "health updated", deregister: "deregistered" } as const;
const verbs = { register: "register", condition: "update health", deregister: "deregister" } as const;
const counterNames = { register: "registrations", condition: "conditions", deregister: "deregistrations" } as const;

interface RegistryWriterOptions {
	readonly backend: Backend;
	readonly reconciler: Reconciler;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly status: SyncStatus;
	/** Measures how long changes take. Absent if nothing reads the measurements. */
	readonly times?: ContainerTimes;
	/** Whether this is a dry run (`-dry`). The backend then does not write, so log lines begin with "would be". */
	readonly dry: boolean;
	/** Whether to keep probing an unreachable registry until it responds. */
	readonly repair: boolean;
}

/** Carries out the operations that the reconciler plans. */
export interface RegistryWriter {
	/** Starts the planned operations without waiting for them. Call it after any change. */
	wake(): void;
	/**
	 * Lists the registry, and starts the writes that correct any differences from Docker. Failures are logged, and the
	 * next call tries again.
	 */
	reconcile(): Promise<void>;
	/**
	 * Lists the registry and passes the result to the reconciler, but starts no writes; call `wake` for that. Fails with
	 * the errors of the backend.
	 */
	compare(): Promise<void>;
	/** Resolves when no operation is planned or in progress, or when the registry is unreachable. */
	idle(): Promise<void>;
	/** Stops starting new operations. Safe to call more than once. */
	close(): void;
}

export function createRegistryWriter(options: RegistryWriterOptions): RegistryWriter {
	const { backend, reconciler, clock, logger, repair, status, dry } = options;
	/** Logs each error once. The subject is a service ID, or "" for listings of the registry. */
	const problemLog = createDeduplicatedLog(logger);
	let inProgress = 0;
	let closed = false;
	/**
	 * The timer for the next attempt to reach the registry. It is set while the registry is unreachable, and nothing is
	 * written during that time.
	 */
	let reconnectTimer: Timer | undefined;
	let idleWaiters: (() => void)[] = [];

	const wake = () => {
		if (!closed && reconnectTimer === undefined && inProgress < operationsMax) {
			for (const operation of reconciler.plan(operationsMax - inProgress)) {
				inProgress++;
				runAndLogErrors(logger, `writing ${operation.entry.id}`, () => perform(operation));
			}
		}

		if (inProgress > 0) return;
		for (const resolve of idleWaiters) resolve();
		idleWaiters = [];
	};

	const perform = async (operation: Operation) => {
		const outcome = await attempt(operation);
		inProgress--;
		reconciler.recordOutcome(operation, outcome);
		if (outcome === "unreachable" && repair) suspendWrites();
		wake();
	};

	const attempt = async (operation: Operation): Promise<Outcome> => {
		const { id, name } = operation.entry;
		const message = `${dry ? "would be " : ""}${successMessages[operation.kind]}`;
		// A write that repeats what the registry already has is not timed, and is logged only at debug level.
		const isRepeated = operation.kind !== "deregister" && operation.isRepeat;
		const recordWriteTime = isRepeated
			? undefined
			: options.times?.beginWrite(operation.entry, operation.kind === "deregister");

		try {
			if (operation.kind === "register")
				await backend.register(operation.service, operation.predecessor, operation.containerId);
			else if (operation.kind === "condition") await backend.conditions?.write(operation.entry, operation.change);
			else await backend.deregister(operation.entry);

			recordWriteTime?.();
			status.counts[counterNames[operation.kind]]++;
			const level = isRepeated ? "debug" : "info";
			logger[level](message, { id, service: name, ...logFields(operation) });
			problemLog.report(id, []);
			if (operation.kind !== "condition") status.rejections.delete(id);
			return "done";
		} catch (error) {
			status.counts.writeFailures++;
			// Rejected writes are retried after each comparison, so log each error only once.
			problemLog.report(id, [
				{
					level: "error",
					text: `failed to ${verbs[operation.kind]}: ${errorMessage(error)}`,
					fields: { id, service: name },
				},
			]);

			if (isUnreachable(error)) return "unreachable";
			if (operation.kind === "register") status.rejections.set(id, errorMessage(error));
			return "refused";
		}
	};

	// Suspends writes, and probes the registry with backoff until it is reachable again.
	const suspendWrites = () => {
		if (reconnectTimer !== undefined || closed) return;
		status.registryReachable = false;
		logger.warn(`cannot reach ${backend.name}; retrying`);

		const backoff = new Backoff({ firstMs: reconnectDelayMsFirst, maxMs: reconnectDelayMsMax });
		const schedule = () => {
			reconnectTimer = clock.after(backoff.nextMs(), () => {
				runAndLogErrors(logger, "reconnecting to the registry", async () => {
					const isReachable = await tryReconnect();
					if (closed) return;
					if (isReachable) {
						reconnectTimer = undefined;
						status.registryReachable = true;
						logger.info(`reached ${backend.name} again`);
						wake();
					} else {
						schedule();
					}
				});
			});
		};

		schedule();
	};

	/**
	 * Returns whether the registry is reachable again. If so, it also lists the registry before writes resume, because
	 * the registry may have lost its data (as an agent in development mode does when it restarts).
	 */
	const tryReconnect = async (): Promise<boolean> => {
		try {
			await backend.ping();
			await listRegistry();
			return true;
		} catch (error) {
			logger.debug(errorMessage(error));
			return false;
		}
	};

	const listRegistry = async () => {
		const generation = reconciler.beginListing();
		const [entries, draining] = await Promise.all([backend.list(), backend.conditions?.draining()]);
		status.counts.registryListings++;

		// The reconciler returns the entries that keep coming back after we remove them.
		for (const { id, name } of reconciler.registryListed(generation, entries, draining)) {
			logger.warn(
				"another registrator has the same owner name and keeps re-registering this service; give each registrator a unique name with -owner",
				{
					id,
					service: name,
				},
			);
		}

		// Retry rejected writes after each listing, in case the cause has been fixed.
		reconciler.clearRejections();
	};

	return {
		wake,
		compare: listRegistry,
		async reconcile() {
			if (closed || reconnectTimer !== undefined) return;
			try {
				await listRegistry();
				problemLog.report("", []);
			} catch (error) {
				problemLog.report("", [{ level: "error", text: errorMessage(error) }]);
				if (isUnreachable(error)) suspendWrites();
			}
			wake();
		},
		idle: () =>
			new Promise((resolve) => {
				idleWaiters.push(resolve);
				wake();
			}),
		close() {
			closed = true;
			reconnectTimer?.cancel();
		},
	};
}

/** Returns whether the registry did not respond, as opposed to rejecting the request. */
function isUnreachable(error: unknown): boolean {
	return error instanceof DiscoError && error.retryable && error.code !== "HTTP_STATUS";
}

function logFields(operation: Operation): Fields {
	switch (operation.kind) {
		case "register":
			return { address: operation.service.address, port: operation.service.port };
		case "condition": {
			const { drain, health } = operation.change;
			return {
				...(drain === undefined ? {} : { draining: drain !== "ended" }),
				...(health === undefined ? {} : { health: health.status }),
			};
		}
		case "deregister":
			return {};
	}
}
