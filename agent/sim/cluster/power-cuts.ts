import { write } from "./clients.ts";
import type { Cluster } from "./cluster.ts";
import { clearFaults } from "./fault-injection.ts";
import { waitForLeader } from "./schedules.ts";
import type { SimulatedServer } from "./server.ts";

const value = new Uint8Array();
/** Number of entries that a leader appends after it is cut off, and that are never committed. */
const lostEntryCount = 30;
/** A server has stored its commit index this long after a commit. */
const storedWithinMs = 1_500;

/**
 * Repeatedly cuts the power of all servers while a deposed leader still has uncommitted entries, and starts that server
 * alone. It must know what it knew before, and must apply none of those entries, whatever its file `commit` says.
 */
export async function powerCuts(world: Cluster, shouldStop: () => boolean): Promise<void> {
	while (!shouldStop()) {
		await world.sleep(world.between(500, 2_500));
		await runRound(world, shouldStop);
		clearFaults(world);
	}
}

async function runRound(world: Cluster, shouldStop: () => boolean): Promise<void> {
	const deposed = await waitForLeader(world, shouldStop);
	if (deposed === undefined) return;

	world.weather.cutOff(deposed.id);
	const knownIndex = deposed.log?.state().appliedIndex ?? 0;
	for (let index = 0; index < lostEntryCount; index++)
		void deposed.endpoints?.kv
			.write({ operation: "set", key: `lost${index}`, value, flags: 0n }, write)
			.catch(() => undefined);
	await world.sleep(storedWithinMs);

	const others = world.servers.filter((each) => each !== deposed);
	const successor = await waitForLeader(world, shouldStop, others);
	await world.sleep(world.between(50, 1_500));
	if (successor === undefined || shouldStop()) return;

	const changeFile = pickFileFault(world, deposed, successor);
	for (const server of world.servers) server.crash();
	await changeFile?.();

	deposed.boot();
	await world.sleep(world.between(500, 1_000));
	const replayedIndex = deposed.log?.state().appliedIndex;
	if (changeFile === undefined && replayedIndex !== undefined && replayedIndex < knownIndex)
		world.invariants.reportViolation(`${deposed.id} knew entry ${knownIndex}, but restarted with ${replayedIndex}`);
}

/** Returns a function that changes the server's file after the power cut, or undefined if the file stays as it is. */
function pickFileFault(
	world: Cluster,
	server: SimulatedServer,
	leader: SimulatedServer,
): (() => Promise<void> | void) | undefined {
	const commitIndex = leader.log?.cluster().commitIndex ?? 0;

	// The position is committed, but the server's log may end before it or have another entry there, as if the log had
	// been truncated or replaced after the file was written.
	const pointTo = (index: number) => {
		const termOwner = world.options.sabotage?.ignoresCommitTerm === true ? server : leader;
		const term = termOwner.log?.termAt(index);
		return term === undefined ? undefined : () => server.setCommitFile({ index, term });
	};

	const tear = () => server.editCommitFile((bytes) => bytes.slice(0, world.between(0, bytes.length)));
	const zero = () => server.editCommitFile((bytes) => new Uint8Array(bytes.length));
	const outdated = pointTo(Math.max(1, commitIndex - world.between(1, 40)));
	const ahead = pointTo(commitIndex);

	const faults = [undefined, undefined, tear, zero, outdated, ahead, ahead];
	return faults[world.between(0, faults.length - 1)];
}
