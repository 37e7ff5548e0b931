import type { Steps } from "../../lib/steps.ts";
import { createLongCalls } from "./long-calls.ts";

/** Thrown through Handlebars to pause a rendering; not an error. */
export class Paused extends Error {}

/**
 * The progress of a rendering, so that it can pause. Handlebars executes a template without interruption. To pause, a helper
 * throws `Paused`. To continue, the template is executed again from its start: helpers that were already called return their
 * earlier results, and completed iterations of loops return their text. So each helper is really called only once, and the
 * repeated part handles only plain data and text.
 */
export interface Progress {
	/** Starts a new rendering without earlier results. */
	reset(): void;
	/**
	 * Starts or continues the rendering. Returns undefined if it has paused because `due` returned true. Throws the errors of
	 * `run`.
	 */
	attempt<T>(run: () => T, due: () => boolean): T | undefined;
	/** Returns the result of `call`, or its earlier result at the same point of the rendering. */
	once<T>(call: () => T): T;
	/** Returns the result of steps, between which the rendering can pause. Call it only inside `once`, and only once there. */
	inSteps<T>(steps: Steps<T>): T;
	/** Returns the text of all iterations; completed ones are not executed again. */
	loop(rounds: number, round: (index: number) => string): string;
}

/** A completed step, or a loop in progress with the steps of its current iteration. */
type Done = { readonly value: unknown } | Loop;
interface Loop {
	index: number;
	text: string;
	done: Done[];
}

/** Before it can pause again, an execution must add at least a quarter as many steps as it has repeated. */
const againMax = 4;

export function createProgress(): Progress {
	let done: Done[] = [];
	let at = 0;
	let added = 0;
	let again = 0;
	let due: () => boolean = () => false;
	const longCalls = createLongCalls(() => new Paused());

	/**
	 * Pauses the rendering if it is due. Because each execution adds steps in proportion to those that it repeats, all of them
	 * together take only a few times as long as one.
	 */
	function pauseIfDue(): void {
		if (added * againMax > again && due()) throw new Paused();
	}

	function known(): Done | undefined {
		const here = done[at];
		if (here === undefined || !("value" in here)) return here;
		at++;
		again++;
		return here;
	}

	function add(value: unknown): void {
		done[at++] = { value };
		added++;
	}

	return {
		reset() {
			done = [];
			longCalls.reset();
		},
		inSteps: (steps) => longCalls.run(steps),
		attempt(run, isDue) {
			if (!longCalls.proceed(isDue)) return undefined;
			const outermost = done;
			at = 0;
			added = 0;
			again = 0;
			due = isDue;
			try {
				return run();
			} catch (thrown) {
				if (thrown instanceof Paused) return undefined;
				throw thrown;
			} finally {
				done = outermost;
			}
		},
		once<T>(call: () => T): T {
			const here = known();
			if (here !== undefined && "value" in here) return here.value as T;
			pauseIfDue();
			const value = call();
			add(value);
			return value;
		},
		loop(rounds, round) {
			const here = known();
			if (here !== undefined && "value" in here) return here.value as string;
			const loop = here ?? { index: 0, text: "", done: [] };
			const outer = done;
			const place = at;
			outer[place] = loop;
			while (loop.index < rounds) {
				pauseIfDue();
				done = loop.done;
				at = 0;
				loop.text += round(loop.index);
				loop.index++;
				loop.done = [];
				added++;
			}
			done = outer;
			at = place;
			add(loop.text);
			return loop.text;
		},
	};
}
