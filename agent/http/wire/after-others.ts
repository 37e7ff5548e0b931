/** A new connection needs about three turns of the event loop before its request gets a response. */
const turnsMax = 4;
/** Other tasks get no more turns after this time, so that a busy agent still makes progress on large responses. */
const othersMsMax = 1;

/**
 * Calls `callback` after other tasks have had a few turns of the event loop. A request that needs several turns is then
 * delayed by only one slice of a large response, instead of one slice per turn. Idle turns take only microseconds.
 */
export function afterOthers(callback: () => void): void {
	const endMs = performance.now() + othersMsMax;
	let turns = 0;

	const onTurn = () => {
		if (++turns < turnsMax && performance.now() < endMs) setImmediate(onTurn);
		else callback();
	};
	setImmediate(onTurn);
}
