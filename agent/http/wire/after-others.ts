/** A new connection needs about three turns of the event loop until its request is answered. */
const turnsMax = 4;
/** Other tasks get no further turn after this time, so that a busy agent still makes progress with large answers. */
const othersMsMax = 1;

/**
 * Calls `act` after other tasks have had some turns of the event loop. A request that needs several turns then waits for one slice of a large answer, and not for one
 * in each turn. Turns without work take microseconds.
 */
export function afterOthers(act: () => void): void {
	const endMs = performance.now() + othersMsMax;
	let turns = 0;
	const look = () => {
		if (++turns < turnsMax && performance.now() < endMs) setImmediate(look);
		else act();
	};
	setImmediate(look);
}
