import { rm } from "node:fs/promises";
import { join } from "node:path";
import { InOrder } from "../../lib/async/in-order.ts";
import { unconfirmedPrefix } from "../../lib/catalog/container-instances.ts";
import type { Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { handedChecksFile as fileName, readEdgeStart } from "../../lib/process/edge-start.ts";
import type { LocalCheck, LocalStore, RunningLocalAgent } from "../local/index.ts";
import type { AgentContext } from "./agent-context.ts";

// A restarted agent treats its checks and containers as critical until they have been probed again. After a handover or
// crash in disco-edge, that would take healthy instances out of all balancers, so each agent saves the statuses for its
// successor.

type Statuses = ReadonlyMap<string, LocalCheck["current"]["status"]>;

const ageMsMax = 60_000;
/** Changes within this time are combined into one write. */
const saveDelayMs = 100;

/** In disco-edge, saves the statuses whenever they change. Returns a function that saves them one last time. */
export function startCheckHandover(
	{ config, clock, logger }: AgentContext,
	local: RunningLocalAgent,
): () => Promise<void> {
	if (readEdgeStart(process.env) === undefined) return async () => {};
	const writes = new InOrder();
	let saved: string | undefined;
	let timer: Timer | undefined;

	const save = async (isRunning: boolean) => {
		const statuses = [...local.checks().values()].map(({ current }) => [current.checkId, current.status]);
		if (isRunning && JSON.stringify(statuses) === saved) return;

		const text = JSON.stringify({ savedAtMs: clock.nowMs(), isRunning, statuses });
		await nodeDisk.writeAtomic(join(config.dataDir, fileName), Buffer.from(text), 0o600);
		saved = JSON.stringify(statuses);
	};
	const logFailure = (error: unknown) => logger.warn(`failed to write ${fileName}`, { error: errorMessage(error) });
	const saveSoon = () => {
		timer ??= clock.after(saveDelayMs, () => {
			timer = undefined;
			writes.run(() => save(true)).catch(logFailure);
		});
	};

	const unsubscribe = local.onChange(saveSoon);
	saveSoon();
	return () => {
		unsubscribe();
		timer?.cancel();
		return writes.run(() => save(false));
	};
}

/**
 * Returns a store whose probed checks start with the statuses that the previous agent saved, and whether all of that
 * agent's containers were confirmed.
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
	if (start === "fresh") await rm(path, { force: true });
	const bytes = await nodeDisk.read(path);
	if (bytes === undefined) return undefined;

	const { savedAtMs, isRunning, statuses } = JSON.parse(Buffer.from(bytes).toString());
	// If the agent crashed, its file was up to date until the crash, however long ago it was written.
	return isRunning || Math.abs(clock.nowMs() - savedAtMs) < ageMsMax ? new Map(statuses) : undefined;
}
