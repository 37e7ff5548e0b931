import { errorMessage } from "../../lib/errors.ts";
import { createReconciler } from "../reconcile/reconciler.ts";
import type { Operation, Reconciler } from "../reconcile/types.ts";
import { findOwnedContainerName } from "./container-mark.ts";
import { createContainerWatch } from "./container-watch.ts";
import { createRegistryWriter } from "./registry-writer.ts";
import { type SyncOptions, waitUntilRegistryResponds } from "./sync.ts";

/**
 * Compares Docker with the registry once and corrects the differences (`-once`). Resolves with the number of services
 * and containers that could not be synced. Errors: see `runSync`.
 */
export async function runOnce(options: SyncOptions, signal: AbortSignal): Promise<number> {
	await waitUntilRegistryResponds(options, signal);
	const reconciler = await loadDockerState(options);
	const writer = createRegistryWriter({ ...options, reconciler, repair: true });

	try {
		await writer.compare();
		await Promise.race([writer.idle(), waitForAbort(signal)]);
	} finally {
		writer.close();
	}

	return options.status.counts.writeFailures + countUninspected(reconciler);
}

/** The changes that `-once` would make. */
export interface Difference {
	/** One line per change, sorted by service ID. A line begins with `+` (add), `~` (update) or `-` (remove). */
	readonly lines: readonly string[];
	/** The number of containers that could not be inspected, so that their services are unknown. */
	readonly undecided: number;
}

/** Returns the changes that would bring the registry in sync with Docker (`disco-registrator diff`). */
export async function computeDifference(options: SyncOptions, signal: AbortSignal): Promise<Difference> {
	await waitUntilRegistryResponds(options, signal);
	const reconciler = await loadDockerState(options);

	const generation = reconciler.beginListing();
	const entries = await options.backend.list();
	reconciler.registryListed(generation, entries);
	const present = new Set(entries.map(({ key }) => key));

	// Some removals are planned only after the registrations have succeeded.
	const first = reconciler.plan(Number.POSITIVE_INFINITY);
	for (const operation of first) reconciler.recordOutcome(operation, "done");
	const operations = [...first, ...reconciler.plan(Number.POSITIVE_INFINITY)];

	// Leave out condition updates, and registrations that would rewrite an identical entry.
	const changes = operations.filter(
		(change) => change.kind === "deregister" || (change.kind === "register" && !change.isRepeat),
	);
	const lines = changes
		.sort((a, b) => (a.entry.id < b.entry.id ? -1 : 1))
		.map((change) => formatChange(change, present.has(change.entry.key)));
	return { lines, undecided: countUninspected(reconciler) };
}

function formatChange(change: Operation, present: boolean): string {
	const { id, name } = change.entry;
	if (change.kind !== "register") return `- ${id} ${name}`;

	const { address, port, tags } = change.service;
	const sign = present ? "~" : "+";
	const tagList = tags.length === 0 ? "" : ` [${tags.join(", ")}]`;
	return `${sign} ${id} ${name} ${address}:${port}${tagList}`;
}

/** Lists and inspects all containers, and returns a reconciler that holds the results. */
async function loadDockerState(options: SyncOptions): Promise<Reconciler> {
	const { backend, owner, docker, logger } = options;
	await docker.ping();

	const compat = false;
	const reconciler = createReconciler({
		toRegistryEntry: backend.toRegistryEntry,
		ownContainerName: (entry) => findOwnedContainerName(owner, entry, compat),
		repair: true,
		conditions: backend.conditions !== undefined,
	});

	const watch = createContainerWatch({
		...options,
		reconciler,
		repair: true,
		conditions: false,
		onStateChanged: () => {},
		onListed: () => {},
		onFatal: (error) => logger.error(errorMessage(error)),
	});
	await watch.list({ missedEvents: false });
	return reconciler;
}

function countUninspected(reconciler: Reconciler): number {
	return reconciler.overview().containers.filter(({ phase }) => phase === "inspecting").length;
}

function waitForAbort(signal: AbortSignal): Promise<void> {
	return new Promise((resolve) => {
		if (signal.aborted) resolve();
		signal.addEventListener("abort", () => resolve(), { once: true });
	});
}
