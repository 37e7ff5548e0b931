import { idleTickMs, untilNextTickMs, uuid } from "../../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../../lib/errors.ts";
import type { Leadership } from "../../../endpoints/index.ts";
import type { AclChange } from "../../../state/index.ts";
import { anonymousToken, globalManagement, globalReadOnly } from "../../policy/index.ts";
import { buildManagementToken } from "./bootstrap.ts";
import type { AclContext } from "./context.ts";

/** Pause between sweeps for expired tokens, and before retrying a failed attempt. */
const pauseMs = 1_000;
/**
 * Pause before the first retries. It is short because a new server's writes fail only until gossip has reported the
 * other servers' versions.
 */
const shortPauseMs = 100;
/** Retries use `shortPauseMs` for about this long. */
const shortRetriesMsMax = 10_000;
/** Maximum number of expired tokens that one command deletes. */
const deletedMax = 1_000;
const writeOptions = { datacenter: "", token: "" };

/** While this server is the leader, creates the built-in policies and tokens and deletes expired tokens. */
export function runLeaderDuties(context: AclContext, leadership: Leadership | undefined): void {
	const { tables, change, clock, activity, isClockCompared, logger } = context;
	const isLeader = () => leadership?.isLeader() ?? true;
	/** Counts leadership changes, so that a loop from an earlier term stops. */
	let term = 0;
	let failures = 0;
	let { initialManagement } = context.settings;

	async function runOnce(needsBuiltins: boolean): Promise<void> {
		// Other datacenters replicate the built-ins from the primary one.
		if (needsBuiltins && context.settings.primary === undefined) {
			const missing = missingBuiltins(context, initialManagement);
			if (missing.length > 0) await change(writeOptions, ...missing);
			if (context.settings.createsInitialManagementOnce) initialManagement = "";
		}

		if (!isClockCompared()) return;
		const expired = tables().tokens.expired(clock.nowMs(), deletedMax);
		if (expired.length === 0) return;

		await change(writeOptions, ...expired.map(({ accessorId }): AclChange => ({ kind: "token-delete", accessorId })));
		logger.info("deleted expired tokens", { count: expired.length });
	}

	async function run(loopTerm: number, needsBuiltins: boolean): Promise<void> {
		if (loopTerm !== term || !isLeader() || context.closed?.aborted === true) return;

		let hasFailed = false;
		try {
			await runOnce(needsBuiltins);
			failures = 0;
		} catch (error) {
			hasFailed = true;
			failures++;
			// The first attempts may run before gossip has discovered the other servers, so that error is not worth a warning
			// yet.
			const isEarly = errorCode(error) === "SERVERS_OUTDATED" && failures * shortPauseMs < shortRetriesMsMax;
			if (!isEarly)
				logger.warn("failed to update built-in or expired tokens; retrying", { error: errorMessage(error) });
		}

		const isShortRetry = hasFailed && failures * shortPauseMs < shortRetriesMsMax;
		const runAgain = () => void run(loopTerm, needsBuiltins && hasFailed);
		const expiresSoon = tables().tokens.expired(clock.nowMs() + idleTickMs, 1).length > 0;

		if (isShortRetry) clock.after(shortPauseMs, runAgain);
		else if (activity === undefined) clock.after(untilNextTickMs(pauseMs, clock), runAgain);
		else activity.afterTick(pauseMs, runAgain, { hasWork: hasFailed || expiresSoon });
	}

	function restartLoop(): void {
		term++;
		failures = 0;
		void run(term, true);
	}

	leadership?.observe(restartLoop);
	// A restored snapshot may come from a datacenter without ACLs, so the built-ins may have to be created again.
	context.server.store.observe({ onRestored: restartLoop });
	restartLoop();
}

/**
 * Returns the changes that create the built-in policies and tokens that every datacenter with ACLs needs, and a
 * management token with `secretId` unless that is empty.
 */
function missingBuiltins({ tables, settings, clock, random }: AclContext, secretId: string): readonly AclChange[] {
	const { policies, tokens, bootstrapIndex } = tables();
	const changes: AclChange[] = [];

	for (const builtin of settings.hasReadOnlyPolicy ? [globalManagement, globalReadOnly] : [globalManagement]) {
		const existing = policies.get(builtin.id).value;
		// Update the rules, because a newer version may cover more resources. Keep the name and description, which the
		// operator may have changed.
		if (existing?.rules === builtin.rules) continue;
		const { id, rules } = builtin;
		const { name, description } = existing ?? builtin;
		changes.push({ kind: "policy-set", policy: { id, name, description, rules, datacenters: [] } });
	}

	const createdMs = clock.nowMs();
	if (secretId !== "" && tokens.withSecret(secretId).value === undefined) {
		const description = "Initial Management Token";
		const token = buildManagementToken({ accessorId: uuid(random), secretId, description, createdMs });
		// The initial management token also counts as the bootstrap, unless there has already been one.
		changes.push(
			bootstrapIndex === 0
				? { kind: "bootstrap", token, resetIndex: 0 }
				: { kind: "token-set", token, expectedIndex: 0 },
		);
	}

	if (tokens.get(anonymousToken.accessorId).value === undefined) {
		// The anonymous token starts without any policy.
		const token = { ...buildManagementToken({ ...anonymousToken, createdMs }), policies: [] };
		changes.push({ kind: "token-set", token, expectedIndex: 0 });
	}

	return changes;
}
