/** A thread gets no further connections while it is busy for this part of its time, unless all are. */
const busyLoad = 0.6;
/** A thread passes connections to another one at this load. */
const fullLoad = 0.9;
/** Below this load, a thread does not count as one that needs a core. */
const idleLoad = 0.2;
/** A thread gets this many connections before the next one gets any. Further threads wake thousands of blocking queries sooner, although these cause little load. */
export const connectionsBeforeNext = 256;

interface Thread {
	/** The part of the last second in which it was busy. */
	readonly load: number;
	/** Number of its connections. */
	readonly size: number;
}

/**
 * Returns the thread for a connection. It fills one thread after the other, because a thread with more work answers more requests each time it wakes up, and
 * because each thread asks the main thread for its own copy of an answer.
 */
export function chooseThread<Each extends Thread>(threads: readonly Each[], sizeMax: number): Each | undefined {
	const free = threads.filter(({ load }) => load < busyLoad);
	return free.find(({ size }) => size < sizeMax) ?? withFewest(free.length > 0 ? free : threads);
}

/** Returns the thread with the fewest connections. */
export function withFewest<Each extends Thread>(threads: readonly Each[]): Each | undefined {
	return threads.reduce<Each | undefined>((best, each) => (best && best.size <= each.size ? best : each), undefined);
}

/** Returns the threads that have no time left, each with another one that can take half of its work. More threads than cores would only interrupt each other. */
export function reliefs<Each extends Thread>(threads: readonly Each[], cores: number): ReadonlyMap<Each, Each> {
	const working = threads.filter(({ load }) => load >= idleLoad);
	const idle = threads.filter(({ load }) => load < idleLoad).slice(0, Math.max(0, cores - working.length));
	const helpers = [...working.filter(({ load }) => load < fullLoad / 2), ...idle];
	const pairs = new Map<Each, Each>();
	for (const thread of working) {
		const helper = thread.load >= fullLoad && thread.size > 1 ? helpers.shift() : undefined;
		if (helper !== undefined) pairs.set(thread, helper);
	}
	return pairs;
}
