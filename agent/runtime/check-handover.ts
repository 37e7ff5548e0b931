import { rm } from "node:fs/promises";
import { join } from "node:path";
import { InOrder } from "../../lib/async/in-order.ts";
import { unconfirmedPrefix } from "../../lib/catalog/container-instances.ts";
import type { Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { checkHandoverFile as fileName, readEdgeStart } from "../../lib/process/edge-start.ts";
import type { LocalCheck, LocalStore, RunningLocalAgent } from "../local/index.ts";
import type { AgentContext } from "./agent-context.ts";

// A restarted agent treats its checks and containers as critical until they have been probed again. In the disco-edge
// image, the balancer keeps serving while the agent is replaced or restarts after a crash, so that would take healthy
// instances out of all balancers. Each agent therefore saves its check statuses in a file for the next agent.

type Statuses = ReadonlyMap<string, LocalCheck["current"]["status"]>;

/** Statuses that were saved at a clean shutdown are ignored after this time. */
const ageMsMax = 60_000;
/** Changes within this time are combined into one write. */
const saveDelayMs = 100;

/**
 * In disco-edge, saves the statuses whenever they change; elsewhere, does nothing. Returns a function that saves them
 * one last time at shutdown.
 */
export function startCheckHandover(
	{ config, clock, logger }: AgentContext,
	local: RunningLocalAgent,
): () => Promise<void> {
	if (readEdgeStart(process.env) === undefined) return async () => {};

	const writes = new InOrder();
	let lastSavedJson: string | undefined;
	let timer: Timer | undefined;

	const save = async ({ isRunning }: { readonly isRunning: boolean }) => {
		const statuses = [...local.checks().values()].map(({ current }) => [current.checkId, current.status]);
		if (isRunning && JSON.stringify(statuses) === lastSavedJson) return;

		const text = JSON.stringify({ savedAtMs: clock.nowMs(), isRunning, statuses });
		await nodeDisk.writeAtomic(join(config.dataDir, fileName), Buffer.from(text), 0o600);
		lastSavedJson = JSON.stringify(statuses);
	};

	const logFailure = (error: unknown) => logger.warn(`failed to write ${fileName}`, { error: errorMessage(error) });
	const saveSoon = () => {
		timer ??= clock.after(saveDelayMs, () => {
			timer = undefined;
			writes.run(() => save({ isRunning: true })).catch(logFailure);
		});
	};

	const unsubscribe = local.onChange(saveSoon);
	saveSoon();
	return () => {
		unsubscribe();
		timer?.cancel();
		return writes.run(() => save({ isRunning: false }));
	};
}

/**
 * Wraps the store so that probed (non-TTL) checks start with the statuses that the previous agent saved. `isConfirmed`
 * says whether the previous agent had confirmed that all of its containers are still running; if so, this agent can
 * trust them too.
 */
export async function withInheritedStatuses(
	context: AgentContext,
	store: LocalStore,
): Promise<{ readonly store: LocalStore; readonly isConfirmed: boolean }> {
	const statuses = await readSavedStatuses(context).catch((error: unknown) => {
		context.logger.warn(`ignoring ${fileName}`, { error: errorMessage(error) });
		return undefined;
	});
	if (statuses === undefined) return { store, isConfirmed: false };

	const withSavedStatus = (check: LocalCheck): LocalCheck => {
		const status = statuses.get(check.current.checkId);
		if (status === undefined || check.registered.kind === "ttl") return check;
		return { ...check, current: Object.freeze({ ...check.current, status }) };
	};
	const load = () => store.load().then((stored) => ({ ...stored, checks: stored.checks.map(withSavedStatus) }));

	return {
		store: { ...store, load },
		isConfirmed: ![...statuses.keys()].some((id) => id.startsWith(unconfirmedPrefix)),
	};
}

async function readSavedStatuses({ config, clock }: AgentContext): Promise<Statuses | undefined> {
	const start = readEdgeStart(process.env);
	if (start === undefined) return undefined;

	const path = join(config.dataDir, fileName);
	// On a fresh start nothing was serving, so any saved statuses are outdated.
	if (start === "fresh") await rm(path, { force: true });
	const bytes = await nodeDisk.read(path);
	if (bytes === undefined) return undefined;

	const { savedAtMs, isRunning, statuses } = JSON.parse(Buffer.from(bytes).toString());

	// If the file still says `isRunning`, the agent crashed. Its statuses were then up to date until the crash, however
	// long ago the file was written.
	const isUsable = isRunning || Math.abs(clock.nowMs() - savedAtMs) < ageMsMax;
	return isUsable ? new Map(statuses) : undefined;
}
