import { DiscoError } from "../../../lib/errors.ts";
import { voters } from "./configuration.ts";
import { noLeaderHere } from "./core-errors.ts";
import { activeConfiguration, type RaftState, send } from "./state.ts";

/**
 * Starts a leadership transfer (Raft thesis §3.10) to `target`, or to the voter with the longest log. The leader stops
 * accepting entries, sends the target its missing entries, and then asks it to start an election. If the target has not
 * taken over within the election timeout, the leader resumes. Fails with `NO_LEADER` or `TRANSFER_REFUSED`.
 */
export function startTransfer(state: RaftState, target: string | undefined, token: unknown): void {
	const { leading } = state;
	if (leading === undefined) throw noLeaderHere();
	if (leading.transfer !== undefined) throw transferRefused("another transfer is in progress");

	const others = voters(activeConfiguration(state)).filter(({ id }) => id !== state.options.self.id);
	const chosen = target ?? findMostUpToDate(state, others);
	if (chosen === undefined) throw transferRefused("there is no other voter");
	if (!others.some(({ id }) => id === chosen))
		throw transferRefused(`${JSON.stringify(chosen)} is not one of the other voters`);

	const dueMs = state.nowMs + state.options.timings.electionTimeoutMs;
	leading.transfer = { token, target: chosen, dueMs, timeoutNowSent: false };
}

function findMostUpToDate(state: RaftState, others: readonly { readonly id: string }[]): string | undefined {
	const matchIndexOf = (id: string) => state.leading?.progress.get(id)?.matchIndex ?? 0;
	return [...others].sort((a, b) => matchIndexOf(b.id) - matchIndexOf(a.id))[0]?.id;
}

/** Advances the transfer: fails it after the timeout, or sends `timeout-now` once the target has all entries. */
export function transferStep(state: RaftState): void {
	const { leading } = state;
	const transfer = leading?.transfer;
	if (leading === undefined || transfer === undefined) return;

	if (state.nowMs >= transfer.dueMs) {
		leading.transfer = undefined;
		state.outputs.push({ kind: "transferred", token: transfer.token, success: false });
		return;
	}

	const server = activeConfiguration(state).servers.find(({ id }) => id === transfer.target);
	const upToDate = leading.progress.get(transfer.target)?.matchIndex === state.entries.lastIndex;
	if (server === undefined || !upToDate || transfer.timeoutNowSent) return;

	transfer.timeoutNowSent = true;
	const { self, timings } = state.options;
	send(state, server, { kind: "timeout-now", from: self }, { timeoutMs: timings.electionTimeoutMs });
}

function transferRefused(reason: string): DiscoError {
	return new DiscoError("TRANSFER_REFUSED", `leadership cannot be transferred: ${reason}`);
}
