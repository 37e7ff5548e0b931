import { applyConfigurationChange, type ConfigurationChange } from "./configuration.ts";
import { configurationBusy, leadershipTransferring, noLeaderHere } from "./core-errors.ts";
import { appendAsLeader } from "./leader.ts";
import { activeConfiguration, activeConfigurationIndex, type RaftState } from "./state.ts";

/**
 * Appends a configuration that differs by one server, and returns its index. `previousIndex` is the index of the
 * configuration that the change is based on, or 0 for any.
 *
 * Follows §4.1 of the Raft thesis with its later correction: only one change at a time, and none before an entry of the
 * leader's own term is committed. Fails with `NO_LEADER`, `LEADERSHIP_TRANSFERRING`, `CONFIGURATION_BUSY` or
 * `CONFIGURATION_INVALID`.
 */
export function changeConfiguration(state: RaftState, change: ConfigurationChange, previousIndex: number): number {
	const { leading } = state;
	if (leading === undefined) throw noLeaderHere();
	if (leading.transfer !== undefined) throw leadershipTransferring();

	if (state.configurations.length > 1) throw configurationBusy("the previous change is not committed yet");
	if (!state.options.rules.mayChangeMembers(state.commitIndex, leading.firstIndex))
		throw configurationBusy("the leader was only just elected");
	if (previousIndex !== 0 && previousIndex !== activeConfigurationIndex(state))
		throw configurationBusy(
			`the list of servers was last changed at index ${activeConfigurationIndex(state)}, not at ${previousIndex}`,
		);

	const configuration = applyConfigurationChange(activeConfiguration(state), change);
	return appendAsLeader(state, { type: "configuration", data: new Uint8Array(), configuration });
}
