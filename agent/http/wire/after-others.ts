/**
 * Number of event loop turns to leave to other tasks. A new connection needs about three before its request gets a
 * response.
 */
const turnsMax = 4;
/** Maximum time to leave to other tasks, so that a busy agent still makes progress on large responses. */
const delayMsMax = 1;

/**
 * Calls `callback` after other tasks have had a few turns of the event loop. Use it between the slices of a large
 * response. If a slice ran in every turn, a small request that needs several turns would be delayed by several slices
 * instead of one. On an idle agent, the extra turns take only microseconds.
 */
export function afterOtherTasks(callback: () => void): void {
	const endMs = performance.now() + delayMsMax;
	let turns = 0;

	const onTurn = () => {
		if (++turns < turnsMax && performance.now() < endMs) setImmediate(onTurn);
		else callback();
	};
	setImmediate(onTurn);
}
