import { join } from "node:path";
import { InOrder } from "../../lib/async/in-order.ts";
import type { Clock, Disk, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import { unconfirmedPrefix } from "../../protocol/catalog/container-instances.ts";
import { checkHandoverFile, type EdgeStart, unwatchedChecksFile } from "../../protocol/edge-start.ts";
import type { PreviousRun, RunningLocalAgent } from "../local/index.ts";

// An agent that knows nothing about its checks and containers treats them as critical, which takes healthy instances
// out of DNS and all balancers. Each agent therefore saves its check statuses in a file for the next agent, which uses
// them after a quick restart: one without a reboot, that follows a crash or comes within a minute of a stop.

export interface HandoverDependencies {
	readonly dataDir: string;
	readonly disk: Disk;
	readonly clock: Clock;
	readonly logger: Logger;
	/** Returns the time since the machine booted. */
	readonly uptimeMs: () => number;
	/** Undefined outside of disco-edge. */
	readonly edgeStart: EdgeStart | undefined;
}

/** The content of the file. Other releases read it during an upgrade of disco-edge. */
interface SavedChecks {
	readonly savedAtMs: number;
	/** False only in the last write before a clean shutdown. */
	readonly isRunning: boolean;
	readonly statuses: readonly (readonly [checkId: string, status: CheckStatus])[];
	readonly ttlExpiries: readonly (readonly [checkId: string, expiresAtMs: number])[];
}

export interface Handover {
	/** Undefined unless this is a quick restart. */
	readonly previousRun: PreviousRun | undefined;
	/**
	 * Whether the containers need no confirmation, because the previous agent had confirmed all of them, and disco-edge
	 * has been serving ever since.
	 */
	readonly isConfirmed: boolean;
}

export const noHandover: Handover = { previousRun: undefined, isConfirmed: false };

/** Statuses that were saved at a clean shutdown are ignored after this time. */
const ageMsMax = 60_000;
/** Changes within this time are combined into one write. */
const saveDelayMs = 100;
/** Each check lengthens that time, because every write contains all checks. */
const saveDelayMsPerCheck = 0.1;

/** Saves the statuses whenever they change. Returns a function that saves them one last time at shutdown. */
export function startCheckHandover(
	{ dataDir, disk, clock, logger }: HandoverDependencies,
	local: Pick<RunningLocalAgent, "checks" | "ttlExpiries" | "onChange">,
): () => Promise<void> {
	const writes = new InOrder();
	let lastSavedJson: string | undefined;
	let timer: Timer | undefined;

	const save = async ({ isRunning }: { readonly isRunning: boolean }) => {
		const statuses = [...local.checks().values()].map(({ current }) => [current.checkId, current.status] as const);
		const statusesJson = JSON.stringify(statuses);
		if (isRunning && statusesJson === lastSavedJson) return;

		const saved: SavedChecks = { savedAtMs: clock.nowMs(), isRunning, statuses, ttlExpiries: [...local.ttlExpiries()] };
		await disk.writeAtomic(join(dataDir, checkHandoverFile), Buffer.from(JSON.stringify(saved)), 0o600);
		lastSavedJson = statusesJson;
	};

	const logFailure = (error: unknown) =>
		logger.warn(`failed to write ${checkHandoverFile}`, { error: errorMessage(error) });
	const saveSoon = () => {
		timer ??= clock.after(saveDelayMs + saveDelayMsPerCheck * local.checks().size, () => {
			timer = undefined;
			writes.run(() => save({ isRunning: true })).catch(logFailure);
		});
	};

	const unsubscribe = local.onChange(saveSoon);
	saveSoon();
	return () => {
		unsubscribe();
		timer?.cancel();
		return writes.run(() => save({ isRunning: false })).catch(logFailure);
	};
}

/** Reads what the previous agent has saved. A file that cannot be read is logged and ignored. */
export async function readHandover(deps: HandoverDependencies): Promise<Handover> {
	try {
		const handed = await readSavedChecks(deps, checkHandoverFile);
		const saved = handed ?? (await readSavedChecks(deps, unwatchedChecksFile));
		if (saved === undefined || !isQuickRestart(saved, deps)) return noHandover;

		const hasKeptServing = handed !== undefined && (deps.edgeStart === "resume" || deps.edgeStart === "upgrade");
		return {
			previousRun: { statuses: new Map(saved.statuses), ttlExpiries: new Map(saved.ttlExpiries) },
			isConfirmed: hasKeptServing && !saved.statuses.some(([id]) => id.startsWith(unconfirmedPrefix)),
		};
	} catch (error) {
		deps.logger.warn(`ignoring ${checkHandoverFile}`, { error: errorMessage(error) });
		return noHandover;
	}
}

async function readSavedChecks(
	{ dataDir, disk }: HandoverDependencies,
	name: string,
): Promise<SavedChecks | undefined> {
	const bytes = await disk.read(join(dataDir, name));
	return bytes === undefined ? undefined : JSON.parse(Buffer.from(bytes).toString());
}

function isQuickRestart({ savedAtMs, isRunning }: SavedChecks, { clock, uptimeMs }: HandoverDependencies): boolean {
	// The age is negative if the clock was set back, as at the boot of a machine without a battery-backed clock.
	const ageMs = Math.abs(clock.nowMs() - savedAtMs);
	const hasRebooted = ageMs > uptimeMs();

	// If the file still says `isRunning`, the agent crashed. Its statuses were then up to date until the crash, however
	// long ago the file was written.
	return !hasRebooted && (isRunning || ageMs < ageMsMax);
}
