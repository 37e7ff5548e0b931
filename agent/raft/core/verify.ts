import { voters } from "./configuration.ts";
import { majorityValue } from "./rules.ts";
import { activeConfiguration, type RaftState } from "./state.ts";

/**
 * Starts verifying that this server is still the leader, for a read that must be current (thesis §6.4). The read is
 * current once a quorum has acknowledged this leader after the request, and everything that was committed at the time
 * of the request is applied, including this leader's first entry.
 */
export function startVerification(state: RaftState, token: unknown): void {
	const { leading } = state;
	if (leading === undefined) {
		state.outputs.push({ kind: "not-leader", token });
		return;
	}

	const readIndex = Math.max(state.commitIndex, leading.firstIndex);
	leading.verifications.push({ token, readIndex, round: undefined });
}

/**
 * Completes the verifications that a quorum has confirmed, and starts a new round if needed. A round sends one
 * heartbeat to each follower. Only one round runs at a time, and requests that arrive during a round share the next
 * one.
 */
export function verificationStep(state: RaftState): void {
	const { leading } = state;
	if (leading === undefined || leading.verifications.length === 0) return;

	settleVerifications(state);
	const isRoundRunning = leading.verifications.some(({ round }) => round !== undefined);
	if (leading.verifications.length === 0 || isRoundRunning) return;

	leading.round++;
	for (const verification of leading.verifications) verification.round = leading.round;
	for (const progress of leading.progress.values()) progress.heartbeatDueMs = state.nowMs;
	// If this server is the only voter, the new round is already confirmed.
	settleVerifications(state);
}

function settleVerifications(state: RaftState): void {
	const { leading } = state;
	if (leading === undefined) return;

	const { id: self } = state.options.self;
	const confirmedRound = majorityValue(
		voters(activeConfiguration(state)).map(({ id }) =>
			id === self ? leading.round : (leading.progress.get(id)?.ackedRound ?? 0),
		),
	);

	leading.verifications = leading.verifications.filter(({ token, readIndex, round }) => {
		if (round === undefined || round > confirmedRound) return true;
		state.outputs.push({ kind: "verified", token, readIndex });
		return false;
	});
}
