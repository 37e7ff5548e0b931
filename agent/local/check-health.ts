import type { Clock, Timer } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import { awaitsFirstResult } from "../../protocol/api/instance-state.ts";
import { isPauseCheck } from "../../protocol/catalog/container-instances.ts";
import { type CheckContent, isNoResultMark, noResultMark } from "../endpoints/index.ts";
import { outputSizeBytesDefault } from "../util/probe-plan.ts";
import { type AliasCheckOptions, createAliasChecks } from "./alias-checks.ts";
import type { CatalogSync } from "./catalog-sync.ts";
import type { CheckRunner, LocalCheck, ReportCheck } from "./local-agent.ts";
import type { LocalStore } from "./local-store.ts";
import type { TtlState } from "./stored-records.ts";
import { createTimedDeregistration } from "./timed-deregistration.ts";

/** A check that has had no result for this long counts as failed, however often it is registered again. */
const firstResultMsMax = 60_000;

export interface CheckHealthOptions extends Omit<AliasCheckOptions, "report"> {
	readonly sync: CatalogSync;
	readonly store: LocalStore;
	readonly clock: Clock;
	readonly logger: Logger;
	/** Creates the check runner, which calls `report` with each result. */
	readonly openRunner: (report: ReportCheck) => CheckRunner;
	/**
	 * Deregisters a service. Called when one of its checks has been critical for longer than
	 * `deregister_critical_service_after`.
	 */
	readonly deregister: (serviceId: string, checkId: string) => void;
	/** Upper limit for the output of any check, in bytes; a check may set a lower one. Default: 4096. */
	readonly outputSizeBytesMax?: number;
	/** Discards the output of all checks (`discard_check_output`). */
	readonly discardOutput?: boolean;
	/** Lower limit for `deregister_critical_service_after`. Default: 1 min. */
	readonly deregisterAfterMsMin?: number;
}

/** Runs the registered checks and records their results. */
export interface CheckHealth {
	/**
	 * Adds a check to the table, or replaces the one with the same ID, and runs it. `restored` means that the check was
	 * registered before the agent restarted, so its first probe runs after a random delay. `hasResult` means that its
	 * status is a result from before the restart.
	 */
	add(check: LocalCheck, options: { readonly restored: boolean; readonly hasResult?: boolean }): void;
	/** Stops a check and removes it from the table. */
	remove(checkId: string): void;
	/** Records the result of a probe. Unknown IDs are ignored, because the check may have just been removed. */
	readonly report: ReportCheck;
	/** Records a client's update to a TTL check. Fails with `CHECK_UNKNOWN` or `CHECK_NOT_TTL`. */
	reportTtl(checkId: string, status: CheckStatus, output: string): Promise<void>;
	/** Resumes a TTL check after a restart. It expires in `leftMs`. */
	restoreTtl(state: TtlState, leftMs: number): void;
	/** The times at which the TTL checks expire, by check ID. Checks that have never been updated are missing. */
	readonly ttlExpiries: ReadonlyMap<string, number>;
	/** Updates the alias checks that follow a service. Called when the service is registered or removed. */
	serviceChanged(serviceId: string): void;
	close(): void;
}

export function createCheckHealth(options: CheckHealthOptions): CheckHealth {
	const { table, sync, store, clock, logger } = options;
	const runner = options.openRunner(report);
	const aliases = createAliasChecks({ ...options, report });
	const deregistration = createTimedDeregistration(clock, options.deregisterAfterMsMin, options.deregister);
	/** The TTL check updates that are stored on disk, by check ID. */
	const storedReports = new Map<string, TtlState>();
	const ttlExpiries = new Map<string, number>();
	const firstResultTimers = new Map<string, Timer>();
	const keptOutput = (output: string) => (options.discardOutput === true ? "" : output);
	let closed = false;

	function report(checkId: string, status: CheckStatus, output: string): void {
		const check = table.checks.get(checkId);
		if (closed || check === undefined) return;

		const before = check.current;
		const current = recordResult(check, status, output);
		if (current === before) return;

		if (before.status !== status) logStatus(logger, current);
		table.notify();
		sync.writeResult(before, current);
	}

	/** Stores a result in the table, and returns the check's new content, or the same object if nothing has changed. */
	function recordResult(check: LocalCheck, status: CheckStatus, fullOutput: string): CheckContent {
		const before = check.current;
		stopAwaitingResult(before.checkId);
		const output = keptOutput(fullOutput);
		// Docker's "starting" is not a result. The mark preserves that if the output is discarded.
		const isAwaited =
			output === "" && awaitsFirstResult({ CheckID: before.checkId, Status: status, Output: fullOutput });
		const isSame = before.status === status && before.output === output;
		if (isSame && isNoResultMark(before.definition) === isAwaited) return before;

		const current = withMark({ ...before, status, output }, isAwaited);
		const next = { ...check, current };
		table.setCheck(next);

		deregistration.watch(next);
		if (before.status !== status) aliases.serviceChanged(current.serviceId);
		return current;
	}

	async function reportTtl(checkId: string, status: CheckStatus, fullOutput: string): Promise<void> {
		const check = table.checks.get(checkId);
		if (check === undefined) throw unknownCheckError(checkId);
		const { kind, ttlMs, outputSizeBytesMax } = check.registered;
		if (kind !== "ttl") throw new DiscoError("CHECK_NOT_TTL", `CheckID "${checkId}" does not have associated TTL`);

		const sizeBytesMax = outputSizeBytesMax || outputSizeBytesDefault;
		const limitedOutput = limitOutput(fullOutput, sizeBytesMax);
		const output = keptOutput(limitedOutput);
		runner.renew(checkId, ttlMs, output);
		ttlExpiries.set(checkId, clock.nowMs() + ttlMs);

		const before = check.current;
		const current = recordResult(check, status, limitedOutput);
		await storeReport({ checkId, status, output, expiresAtMs: clock.nowMs() + ttlMs }, ttlMs);

		if (current === before) return;
		table.notify();
		await sync.write([current.serviceId], [checkId]);
	}

	/**
	 * Stores a TTL update on disk. A repeated update only extends the TTL, so to save writes, it is stored only once half
	 * of the stored TTL has passed.
	 */
	async function storeReport(state: TtlState, ttlMs: number): Promise<void> {
		const stored = storedReports.get(state.checkId);
		const isRepeated = stored?.status === state.status && stored.output === state.output;
		if (isRepeated && stored.expiresAtMs - clock.nowMs() > ttlMs / 2) return;

		storedReports.set(state.checkId, state);
		await store.saveTtlState(state);
	}

	function awaitResult(checkId: string): void {
		if (firstResultTimers.has(checkId)) return;
		firstResultTimers.set(
			checkId,
			clock.after(firstResultMsMax, () => report(checkId, "critical", "")),
		);
	}

	function stopAwaitingResult(checkId: string): void {
		firstResultTimers.get(checkId)?.cancel();
		firstResultTimers.delete(checkId);
	}

	function cancelTimers(checkId: string): void {
		sync.forgetOutput(checkId);
		deregistration.forget(checkId);
	}

	return {
		add(requestedCheck, { restored, hasResult = false }) {
			const { checkId, serviceId, status, output, notes } = requestedCheck.current;
			const previous = table.checks.get(checkId)?.current;
			const previousServiceId = previous?.serviceId ?? serviceId;

			// A check that is registered again keeps its result. Maintenance never gets one, and a pause is one.
			const isFresh = previous === undefined ? !hasResult : isNoResultMark(previous.definition);
			const needsResult = requestedCheck.registered.kind !== "maintenance" && !isPauseCheck(checkId, notes);
			const isAwaited = isFresh && status === "critical" && output === "" && needsResult;
			const marked = { ...requestedCheck, current: withMark(requestedCheck.current, isAwaited) };
			const check = withOutputLimit(marked, options.outputSizeBytesMax ?? outputSizeBytesDefault);

			cancelTimers(checkId);
			table.setCheck(check);
			deregistration.watch(check);
			if (isAwaited) awaitResult(checkId);
			else stopAwaitingResult(checkId);

			runner.start(check.registered, { restored });
			aliases.start(check);
			aliases.serviceChanged(serviceId);
			if (previousServiceId !== serviceId) aliases.serviceChanged(previousServiceId);
		},

		remove(checkId) {
			const serviceId = table.checks.get(checkId)?.current.serviceId;

			runner.stop(checkId);
			aliases.stop(checkId);
			cancelTimers(checkId);
			stopAwaitingResult(checkId);
			storedReports.delete(checkId);
			ttlExpiries.delete(checkId);
			table.removeCheck(checkId);

			if (serviceId !== undefined) aliases.serviceChanged(serviceId);
		},

		report,
		reportTtl,

		restoreTtl(state, leftMs) {
			storedReports.set(state.checkId, state);
			ttlExpiries.set(state.checkId, clock.nowMs() + leftMs);
			runner.renew(state.checkId, leftMs, state.output);
		},

		ttlExpiries,
		serviceChanged: aliases.serviceChanged,

		close() {
			closed = true;
			for (const checkId of table.checks.keys()) runner.stop(checkId);
			for (const timer of firstResultTimers.values()) timer.cancel();
			aliases.close();
			deregistration.close();
		},
	};
}

export function unknownCheckError(id: string): DiscoError {
	return new DiscoError("CHECK_UNKNOWN", `this agent has no check with ID "${id}"; use the check's ID, not its name`);
}

/** Records whether a check awaits its first result. */
function withMark(content: CheckContent, isAwaited: boolean): CheckContent {
	if (isNoResultMark(content.definition) === isAwaited) return Object.freeze(content);
	return Object.freeze({ ...content, definition: isAwaited ? noResultMark : {} });
}

/** Applies the agent's limit to the size of the check's output. */
function withOutputLimit(check: LocalCheck, sizeBytesMax: number): LocalCheck {
	const outputSizeBytesMax = Math.min(check.registered.outputSizeBytesMax || sizeBytesMax, sizeBytesMax);
	return { ...check, registered: { ...check.registered, outputSizeBytesMax } };
}

/**
 * Logs a status change in Consul's wording, because tools search the log for it. Unlike Consul, which repeats the
 * message after each failed probe, this logs it only once per change.
 */
function logStatus(logger: Logger, { checkId, serviceId, status }: CheckContent): void {
	const fields = { check: checkId, ...(serviceId === "" ? {} : { service: serviceId }) };
	if (status === "critical") logger.warn("Check is now critical", fields);
	else logger.info(`Check is now ${status}`, fields);
}

/**
 * Truncates an output to the limit, and appends the kept and total sizes if anything was cut. Keeps the first bytes, as
 * Consul does for TTL updates.
 */
function limitOutput(output: string, sizeBytesMax: number): string {
	// A UTF-16 unit takes at most three bytes in UTF-8, so most outputs are known to fit without encoding them.
	if (output.length * 3 <= sizeBytesMax) return output;

	const bytes = new TextEncoder().encode(output);
	if (bytes.length <= sizeBytesMax) return output;

	const truncated = new TextDecoder().decode(bytes.subarray(0, sizeBytesMax));
	return `${truncated} ... (captured ${sizeBytesMax} of ${bytes.length} bytes)`;
}
