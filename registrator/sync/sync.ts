import { type Activity, type Clock, pause } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Backend } from "../backends/backend.ts";
import type { Docker } from "../docker/docker.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import type { SelfRestart } from "../outage/index.ts";
import { createReconciler } from "../reconcile/reconciler.ts";
import type { Overview, Reconciler } from "../reconcile/types.ts";
import type { ContainerTimes } from "../report/container-times.ts";
import { createNewsLog } from "../report/deduplicated-log.ts";
import type { SyncStatus } from "../report/status.ts";
import { containerOfOwn } from "./container-mark.ts";
import { createContainerWatch } from "./container-watch.ts";
import type { DeregistrationPolicy } from "./deregistration.ts";
import { guarded } from "./guarded.ts";
import { createRegistryWriter, type RegistryWriter } from "./registry-writer.ts";

/** Lets the program that contains the registrator learn about containers while the agent cannot be used. */
export interface Embedding {
	/** Docker is followed immediately, but the registry is not asked before this resolves. */
	readonly registryReady: Promise<void>;
	/** Called whenever the services may have changed, before the registry is written. */
	readonly onChange: (known: Pick<Reconciler, "wanted" | "overview">) => void;
	/** Restarts the whole container. */
	readonly selfRestart?: SelfRestart;
	/** Whether balancers reach the ports that are not published. */
	readonly hasLink?: boolean;
	/** Returns whether an address is on a bridge of this machine, where its balancer reaches it. */
	readonly isBridged?: (address: string) => boolean;
	/** Returns the source with what only the containing program adds to services. */
	readonly adapt?: (servicesOf: ServiceSource) => ServiceSource;
	/** Called when all containers of a listing have been inspected. */
	readonly onListed?: () => void;
	/** Called after each listing with the names of all containers, also of stopped ones. */
	readonly onExisting?: (names: readonly string[]) => void;
}

export interface SyncOptions {
	readonly docker: Docker;
	readonly backend: Backend;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly servicesOf: ServiceSource;
	/** First part of our services' ids. */
	readonly owner: string;
	readonly deregistration: DeregistrationPolicy;
	/** Time between two registrations of all services; 0: never. */
	readonly resyncMs: number;
	/** Time between two refreshes of entries that expire; 0: never. */
	readonly refreshMs: number;
	/**
	 * Time between two comparisons of Docker with the registry; 0: never compare and correct nothing, as the original registrator
	 * does.
	 */
	readonly reconcileMs: number;
	/**
	 * Implements the original registrator's `-cleanup`: removes dangling entries at the start and with each resync. With
	 * `reconcileMs` they are always removed.
	 */
	readonly cleanup: boolean;
	readonly retry: {
		/** Number of further attempts to reach the registry at the start; -1: no limit. */
		readonly attempts: number;
		readonly intervalMs: number;
	};
	/** Wait for a source that cannot be read at the start, because other hosts can continue, and a file can be corrected. */
	readonly waitsForDocker: boolean;
	readonly embedding?: Embedding | undefined;
	readonly status: SyncStatus;
	/** Measures how long changes take; absent if nobody reads it. */
	readonly times?: ContainerTimes;
	/** Learns of the events that can change the announced state. */
	readonly activity?: Activity;
	/** Log writes without making them; the given backend does not write either. */
	readonly dry: boolean;
	/** Called when Docker is followed, with a function that returns the current state. */
	readonly onRunning?: (overview: () => Overview) => void;
}

/** Time between two writes of the containers' health, whose checks expire after ten minutes. */
const conditionsMs = 60_000;
/** If a container is still running this long after its draining time, its stop signal did not stop it. */
const overdueMs = 60_000;

/** Minimum time between two requests that wait for the end of the registry. */
const watchPauseMs = 1_000;

/** How long to wait at the end for operations in progress. */
const closeMsMax = 2_000;

/**
 * Keeps the registry equal to Docker until `signal` is aborted. Registered services then remain.
 *
 * Errors: `DOCKER_UNREACHABLE` at the start, the registry's error when all attempts were used, and without repair the error that
 * ended the event stream.
 */
export async function runSync(options: SyncOptions, signal: AbortSignal): Promise<void> {
	const { backend, clock, logger, embedding } = options;
	const repair = options.reconcileMs > 0;
	// With both, the watch waits for Docker, so that the agent learns about the problem in the meantime.
	if (!(repair && options.waitsForDocker)) await reachDocker(options, signal);
	if (embedding === undefined) await reachRegistry(options, signal);
	if (signal.aborted) return;
	const conditions = repair && backend.conditions !== undefined;
	const reconciler = createReconciler({
		entryOf: backend.entryOf,
		containerOfOwn: (entry) => containerOfOwn(options.owner, entry, !repair),
		repair,
		conditions,
	});
	options.onRunning?.(reconciler.overview);
	/** Undefined until the registry was reached. */
	let writer: RegistryWriter | undefined;
	const wake = () => {
		embedding?.onChange(reconciler);
		writer?.wake();
	};
	const compare = async () => writer?.reconcile();
	const removeDangling = async () => {
		reconciler.removeDangling(await backend.list());
		wake();
	};
	const stop = new AbortController();
	const both = AbortSignal.any([signal, stop.signal]);
	const fatal: unknown[] = [];
	const onFatal = (error: unknown) => {
		fatal.push(error);
		stop.abort();
	};
	const watch = createContainerWatch({
		...options,
		reconciler,
		repair,
		conditions,
		onNews: wake,
		onExisting: embedding?.onExisting,
		onListed: () => {
			embedding?.onListed?.();
			if (repair) guarded(logger, "comparing with the registry", compare);
			else if (options.cleanup) removeDangling().catch((error) => logger.error(errorMessage(error)));
		},
		onFatal,
	});
	const startWriting = async () => {
		if (embedding !== undefined) await embedding.registryReady.then(() => reachRegistry(options, both));
		if (both.aborted) return;
		options.status.registryReachable = true;
		writer = createRegistryWriter({ ...options, reconciler, repair });
		if (embedding !== undefined) await compare();
		if (repair) await watchRegistry(options, reconciler, compare, both);
	};
	const resync = async () => {
		await watch.list({ missedEvents: false });
		reconciler.forgetRefusals();
		reconciler.registerAgain();
		wake();
		if (options.cleanup && !repair) await removeDangling();
	};
	const refresh = async () => {
		reconciler.registerAgain();
		wake();
	};
	const reconcile = async () => {
		for (const container of reconciler.endOverdueDrains(clock.nowMs(), overdueMs)) {
			logger.warn("container still runs long after its stop signal; ending the maintenance of its services", {
				container,
			});
		}
		await watch.list({ missedEvents: false }).finally(compare);
	};
	const refreshConditions = async () => {
		reconciler.refreshConditions();
		wake();
	};
	const loops = [
		startWriting().catch(onFatal),
		every(options.resyncMs, resync, options, both),
		every(options.refreshMs, refresh, options, both),
		every(options.reconcileMs, reconcile, options, both),
		every(conditions ? conditionsMs : 0, refreshConditions, options, both),
	];
	try {
		await watch.run(both);
	} finally {
		stop.abort();
		writer?.close();
		const closed = new AbortController();
		await Promise.race([Promise.all([...loops, writer?.idle()]), pause(closeMsMax, clock, closed.signal)]);
		closed.abort();
	}
	if (fatal.length > 0) throw fatal[0];
}

/** Keeps a request open at the registry, and compares when it ends, because a restarted agent waits for the services to be registered again. */
async function watchRegistry(
	{ backend, clock, logger, status, activity }: SyncOptions,
	reconciler: Reconciler,
	compare: () => Promise<void>,
	signal: AbortSignal,
): Promise<void> {
	while (backend.watch !== undefined && !signal.aborted) {
		const registered = reconciler.overview().services.find(({ state }) => state === "registered");
		if (registered !== undefined && status.registryReachable) {
			// The comparison reports failures of the registry.
			await backend.watch(registered.id, signal).catch((error: unknown) => {
				logger.debug(errorMessage(error));
				activity?.notify();
			});
			if (!signal.aborted) await compare();
		}
		await pause(watchPauseMs, clock, signal);
	}
}

/** Resolves when Docker answers. Error: `DOCKER_UNREACHABLE`, unless `waitsForDocker` is set. */
export async function reachDocker(
	{ docker, clock, logger, retry, waitsForDocker, status }: SyncOptions,
	signal: AbortSignal,
): Promise<void> {
	const news = createNewsLog(logger);
	while (!signal.aborted) {
		try {
			await docker.ping();
			return;
		} catch (error) {
			if (!waitsForDocker) throw error;
			status.dockerProblem = errorMessage(error);
			news.say("", [{ level: "warn", text: `${errorMessage(error)}; retrying` }]);
			await pause(retry.intervalMs, clock, signal);
		}
	}
}

/** Resolves when the registry answers. Errors: see `runSync`. */
export async function reachRegistry(
	{ backend, clock, logger, retry }: SyncOptions,
	signal: AbortSignal,
): Promise<void> {
	const news = createNewsLog(logger);
	for (let attempt = 0; !signal.aborted; attempt++) {
		try {
			await backend.ping();
			return;
		} catch (error) {
			// Without a limit, errors that cannot pass by themselves (such as a wrong certificate) are not retried.
			const again = retry.attempts < 0 ? error instanceof DiscoError && error.retryable : attempt < retry.attempts;
			if (!again) throw error;
			news.say("", [{ level: "warn", text: `${errorMessage(error)}; retrying every ${retry.intervalMs} ms` }]);
			await pause(retry.intervalMs, clock, signal);
		}
	}
}

/**
 * Runs `job` every `intervalMs` (0: never), one run at a time. A repeated failure is logged only once, and the next run tries
 * again.
 */
async function every(
	intervalMs: number,
	job: () => Promise<void>,
	{ clock, logger }: SyncOptions,
	signal: AbortSignal,
): Promise<void> {
	if (intervalMs === 0) return;
	const news = createNewsLog(logger);
	for (;;) {
		await pause(intervalMs, clock, signal);
		if (signal.aborted) return;
		await job().then(
			() => news.say("", []),
			(error: unknown) => news.say("", [{ level: "error", text: errorMessage(error) }]),
		);
	}
}
