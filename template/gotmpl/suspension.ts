/**
 * Lets an execution pause inside a statement. The innermost evaluation throws, and each evaluation that the exception leaves saves how far
 * it has come. To continue, the statement is executed again, and each of them takes its place back, from the outermost to the innermost. So no
 * operand is evaluated twice, and statements that do not pause cost no more time, which would not be so with generators.
 */
import type { Steps } from "../../lib/steps.ts";
import type { State } from "./state.ts";

/** The result of a template function that works in steps, between which the execution can pause. */
export class InSteps {
	/** They return the function's raw result. */
	readonly steps: Steps<unknown>;

	constructor(steps: Steps<unknown>) {
		this.steps = steps;
	}
}

/** This one object is thrown for all pauses, because it needs no stack trace. */
export const suspended = new Error("the execution has paused");

/** Counts a statement, command or argument, and returns whether the execution should pause now. */
export function isPauseDue(state: State): boolean {
	if (--state.untilLook > 0) return false;
	state.untilLook = state.pacing.lookEvery;
	return state.pacing.pause();
}

/** Returns the exception that pauses the execution at the current node. */
export function suspension(state: State): Error {
	state.suspendedAt = state.node;
	return suspended;
}

/** Saves the place of an evaluation if the exception is a pause, and returns the exception. */
export function leaving<Place extends object>(state: State, thrown: unknown, place: Place): unknown {
	if (thrown === suspended) state.places.push(place);
	return thrown;
}

/** Returns the place that this evaluation has saved, or undefined if it is at its beginning. */
export function savedPlace<Place extends object>(state: State): Place | undefined {
	const { places } = state;
	if (places.length === 0) return undefined;
	if (places.length === 1) state.node = state.suspendedAt;
	// Evaluations take their places in the reverse of the order in which they saved them.
	return places.pop() as Place;
}
