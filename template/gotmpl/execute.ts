/**
 * Executes statements: the part of execution that writes output. It keeps its own stack instead of using JavaScript's,
 * so that an execution can pause between two statements, and templates can be nested as deeply as in Go.
 *
 * The output of `range` loops is cached between executions (see memo.ts), either for a whole loop or for each
 * iteration. To "record" one means to note where its output starts, and to store that output when it ends.
 */
import { nearest } from "../../lib/text/nearest.ts";
import { indirect, sliceItems } from "./access.ts";
import { Advice } from "./error.ts";
import { evaluatePipe } from "./evaluate.ts";
import { quote } from "./format/quote.ts";
import { plainText } from "./format/value.ts";
import { type Loop, startLoop } from "./loop.ts";
import { type Captured, capturedValues, immutableRecord } from "./memo.ts";
import { isMutable } from "./mutability.ts";
import {
	type Action,
	type Branch,
	type Command,
	describe,
	type Invocation,
	type Jump,
	type List,
	type Operand,
	type Pipe,
	type Statement,
} from "./nodes.ts";
import { type Binding, chargeSteps, dropBindings, fail, findBinding, type State, write } from "./state.ts";
import { checkPrintable, failWithoutData, noArgumentType, noDataType } from "./strict.ts";
import { isTrue } from "./truth.ts";
import { type GoType, intType, stringType } from "./types.ts";
import { type GoValue, rawOf, Typed, typeOf, typeText } from "./values.ts";

/** A list of statements that is being executed. */
type Frame = {
	readonly list: List;
	/** Index of the next statement. */
	next: number;
	dot: GoValue;
	/** The interface type that `dot` was declared with, if any. It only affects errors. */
	staticType: GoType | undefined;
	/** Number of variables that were declared before the list. All later ones go out of scope when the list ends. */
	readonly outerBindingCount: number;
	/** Set if the list is the body of a loop. */
	readonly loop?: Loop | undefined;
	/** Set if the output of the whole loop is cached when the loop ends. */
	readonly recording?: Recording | undefined;
	/** Set if the loop's iterations are cached one by one. */
	readonly iterations?: IterationCache | undefined;
	/**
	 * Set for the `else` part of a `range`. As in Go, a `break` there ends this range, while a `continue` applies to the
	 * enclosing one.
	 */
	readonly elseOfRange?: true;
	/** Set for a `{{template}}`: the caller's state, which is restored when it ends. */
	readonly caller?: { readonly executing: string; readonly bindings: Binding[] };
};

/** The recording of a whole loop. `end` stores the loop's output in the cache. */
type Recording = { readonly end: () => void };

/** The argument of `IterationCache.end`. */
const cacheOutput = true;
const discardOutput = false;

/** The state for caching the iterations of one loop individually. */
type IterationCache = {
	readonly node: Branch;
	readonly captured: Captured;
	/** Ends the recording of the current iteration; undefined if none is being recorded. */
	end: ((shouldCache: boolean) => void) | undefined;
};

/** The stack of an execution in progress. */
export type Frames = Frame[];

/** Creates the stack for executing `list`. Pass it to `advance`. */
export function createFrames(dot: GoValue, staticType: GoType | undefined, list: List): Frames {
	// The only variable at the start is `$`.
	return [{ list, next: 0, dot, staticType, outerBindingCount: 1 }];
}

/** Number of statements between two calls of `pause`. */
const stepsPerSlice = 256;

/**
 * Executes statements until the template has finished, and then returns true. If `pause` returns true before that, it
 * stops and returns false; call it again to resume.
 */
export function advance(state: State, frames: Frames, pause?: () => boolean): boolean {
	let stepsUntilPause = stepsPerSlice;
	for (;;) {
		const frame = frames[frames.length - 1];
		if (frame === undefined) return true;

		state.dotStaticType = frame.staticType;
		if (frame.next < frame.list.length) executeStatement(state, frames, frame, frame.list[frame.next++] as Statement);
		else finishList(state, frames, frame);

		if (pause !== undefined && --stepsUntilPause === 0) {
			if (pause()) return false;
			stepsUntilPause = stepsPerSlice;
		}
	}
}

function executeStatement(state: State, frames: Frames, frame: Frame, node: Statement): void {
	chargeSteps(state);
	state.node = node;
	switch (node.kind) {
		case "text":
			write(state, node.text);
			return;
		case "action":
			executeAction(state, frame.dot, node);
			return;
		case "if":
		case "with":
			executeCondition(state, frames, frame, node);
			return;
		case "range":
			executeRange(state, frames, frame, node);
			return;
		case "template":
			executeInvocation(state, frames, frame.dot, node);
			return;
		case "break":
		case "continue":
			jump(state, frames, node);
	}
}

/** Starts the next iteration of a loop, or returns to the enclosing list. */
function finishList(state: State, frames: Frames, frame: Frame): void {
	const { loop } = frame;
	if (loop !== undefined) {
		dropBindings(state, loop.bindingCount);
		if (nextIteration(state, frame, loop)) return;
	}
	leaveFrame(state, frames, frame);
}

function leaveFrame(state: State, frames: Frames, frame: Frame): void {
	frames.pop();
	if (frame.caller === undefined) dropBindings(state, frame.outerBindingCount);
	else {
		state.bindings = frame.caller.bindings;
		state.executing = frame.caller.executing;
		state.budget.depthLeft++;
	}

	// An iteration that ended with a `break` is not cached, because replaying its output would not end the loop.
	frame.iterations?.end?.(discardOutput);
	frame.recording?.end();
}

/**
 * Unwinds the frames inside the loop. A `break` then leaves the loop too, while a `continue` skips to the end of its
 * body.
 */
function jump(state: State, frames: Frames, { kind }: Jump): void {
	for (let frame = frames.at(-1); frame !== undefined; frame = frames.at(-1)) {
		if (kind === "continue" && frame.loop !== undefined) {
			frame.next = frame.list.length;
			return;
		}

		leaveFrame(state, frames, frame);
		if (kind === "break" && (frame.loop !== undefined || frame.elseOfRange === true)) return;
	}
}

/** Writes the value of the pipeline, unless it was assigned to a variable. */
function executeAction(state: State, dot: GoValue, node: Action): void {
	const text = tryFormatSimpleField(dot, node.pipe);
	if (text !== undefined) {
		write(state, text);
		return;
	}

	const value = evaluatePipe(state, dot, node.pipe);
	if (node.pipe.variables.length > 0) return;

	state.node = node;
	const printed = indirect(value);
	const type = typeOf(printed);
	const isFuncOrChannel = type?.kind === "func" || type?.kind === "chan";
	if (isFuncOrChannel && !type.methods.has("String") && !type.methods.has("Error")) {
		fail(state, `can't print ${describe(node)} of type ${typeText(printed)}`);
	}
	if (state.isStrict) {
		const { dotStaticType } = state;
		const hasNoData = dotStaticType === noDataType || dotStaticType === noArgumentType;
		const printsNothing = hasNoData && (value === undefined || (typeof value === "string" && value.includes("<nil>")));
		if (printsNothing && readsData(node.pipe)) failWithoutData(state, dotStaticType);
		if (typeOf(value)?.methods.has("String") !== true) checkPrintable(state, type);
	}
	write(state, printed === undefined ? "<no value>" : plainText(printed));
}

/** Returns whether a pipeline has the dot, `$` or one of their fields among its words. */
function readsData({ commands }: Pipe): boolean {
	const isData = (word: Operand) =>
		word.kind === "field" || word.kind === "dot" || (word.kind === "variable" && word.name === "$");
	return commands.some(({ words }) => words.some(isData));
}

/**
 * Fast path for an action like `{{ .Name }}` whose field is a string or an integer. Most actions in large loops are of
 * this kind, and this takes a fraction of the time that `evaluatePipe` takes. Returns undefined for all other actions.
 */
function tryFormatSimpleField(dot: GoValue, { variables, commands }: Pipe): string | undefined {
	const words = (commands[0] as Command).words;
	const field = words[0] as Operand;
	if (field.kind !== "field" || words.length > 1 || commands.length > 1 || variables.length > 0) return undefined;
	if (field.path.length > 1 || !(dot instanceof Typed)) return undefined;

	const type = dot.type.kind === "pointer" ? dot.type.elem : dot.type;
	const name = field.path[0] as string;
	if (type.kind !== "struct" || type.methods.has(name)) return undefined;

	const declared = type.fields.get(name)?.type;
	const raw = (dot.raw as Readonly<Record<string, unknown>> | undefined)?.[name];
	if (declared === stringType && typeof raw === "string") return raw;
	return declared === intType && Number.isSafeInteger(raw) ? String(raw) : undefined;
}

function executeCondition(state: State, frames: Frames, frame: Frame, node: Branch): void {
	const outerBindingCount = state.bindings.length;
	const value = evaluatePipe(state, frame.dot, node.pipe);
	const { dot, staticType } = frame;

	if (isTrue(value)) {
		if (node.kind === "if") frames.push({ list: node.body, next: 0, dot, staticType, outerBindingCount });
		else frames.push({ list: node.body, next: 0, dot: value, staticType: undefined, outerBindingCount });
		return;
	}

	if (node.otherwise === undefined) dropBindings(state, outerBindingCount);
	else frames.push({ list: node.otherwise, next: 0, dot, staticType, outerBindingCount });
}

/** Executes `{{template "name" pipe}}`. The template does not see the caller's variables. */
function executeInvocation(state: State, frames: Frames, dot: GoValue, node: Invocation): void {
	const list = state.definitions.get(node.name);
	if (list === undefined) fail(state, `template ${quote(node.name)} not defined`, definitionAdvice(state, node.name));
	const { budget, executing, bindings } = state;
	if (budget.depthLeft === 0) fail(state, `exceeded maximum template depth (${budget.limits.depth})`);

	const value = node.pipe === undefined ? undefined : evaluatePipe(state, dot, node.pipe);
	const passesNoData =
		node.pipe === undefined ||
		(value === undefined && (state.dotStaticType === noDataType || state.dotStaticType === noArgumentType));
	budget.depthLeft--;
	frames.push({
		list,
		next: 0,
		dot: value,
		staticType: state.isStrict && passesNoData ? noArgumentType : undefined,
		outerBindingCount: bindings.length,
		caller: { executing, bindings },
	});

	state.executing = node.name;
	state.bindings = [{ name: "$", value, staticType: undefined }];
}

function definitionAdvice({ definitions }: State, name: string): Advice {
	const names = [...definitions.keys()].filter((each) => each !== "");
	const similar = names.find((each) => each.startsWith(`${name}.`)) ?? nearest(name, names);
	return new Advice(
		similar === undefined ? "define it, or list its file in partials" : `did you mean ${quote(similar)}?`,
	);
}

/** Executes the body once for each element, or the `else` part if there are no elements. */
function executeRange(state: State, frames: Frames, outer: Frame, node: Branch): void {
	const outerBindingCount = state.bindings.length;
	const value = indirect(evaluatePipe(state, outer.dot, node.pipe));
	const isInsideRecording = state.recording;
	const recording = replayOrRecordLoop(state, node, value);
	if (recording === "replayed") {
		dropBindings(state, outerBindingCount);
		return;
	}

	const loop = startLoop(state, node, value);
	const mayCacheIterations = loop !== undefined && !isInsideRecording;
	const iterations = mayCacheIterations ? createIterationCache(state, node, value) : undefined;
	const frame: Frame = {
		list: node.body,
		next: 0,
		dot: undefined,
		staticType: undefined,
		outerBindingCount,
		loop,
		recording,
		iterations,
	};

	if (loop !== undefined && nextIteration(state, frame, loop)) {
		frames.push(frame);
		return;
	}

	recording?.end();
	if (node.otherwise === undefined) dropBindings(state, outerBindingCount);
	else {
		const { dot, staticType } = outer;
		frames.push({ list: node.otherwise, next: 0, dot, staticType, outerBindingCount, elseOfRange: true });
	}
}

/** Prepares the frame for the next element; returns false if there is none. */
function nextIteration(state: State, frame: Frame, loop: Loop): boolean {
	const { iterations } = frame;
	iterations?.end?.(cacheOutput);
	if (!loop.next()) return false;
	chargeSteps(state);

	if (iterations !== undefined && replayOrRecordIteration(state, iterations, loop)) {
		// The cached output has been written, so the body is skipped. Returning here instead of looping lets `advance`
		// pause between iterations.
		frame.next = frame.list.length;
		return true;
	}

	bindLoopVariables(state, loop.pipe, loop.bindingCount, loop.index, loop.element, loop.staticType);
	frame.dot = loop.element;
	frame.staticType = loop.staticType;
	frame.next = 0;
	return true;
}

/**
 * Writes the loop's cached output and returns `"replayed"`, if there is any. Otherwise starts recording the loop and
 * returns the recording, or returns undefined if the loop cannot be cached as a whole.
 */
function replayOrRecordLoop(state: State, node: Branch, value: GoValue): Recording | "replayed" | undefined {
	const { memo, budget, output } = state;
	if (memo === undefined || state.recording) return undefined;
	const list = rawOf(value);
	if (typeOf(value)?.kind !== "slice" || sliceItems(value).length === 0 || typeof list !== "object") return undefined;

	const names = memo.getCapturedVariables(node);
	const captured = names && capturedValues(names, (name) => findBinding(state, name));
	if (captured === undefined) return undefined;

	const cached = memo.recall(node, list as object, captured);
	if (cached !== undefined) {
		chargeSteps(state, cached.steps);
		write(state, cached.text);
		return "replayed";
	}

	// Mutable lists are never stored, so a list that was found above needs no check.
	if (isMutable(value)) return undefined;

	const start = output.length;
	const stepsBefore = budget.stepsLeft;
	state.recording = true;

	return {
		end() {
			state.recording = false;
			const text = output.splice(start).join("");
			output.push(text);
			memo.store(node, list as object, { captured, text, steps: stepsBefore - budget.stepsLeft });
		},
	};
}

/** Returns the state for caching the loop's iterations individually; undefined if they cannot be cached. */
function createIterationCache(state: State, node: Branch, value: GoValue): IterationCache | undefined {
	const { memo } = state;
	const type = typeOf(value);
	if (memo?.reads === undefined || type?.kind !== "slice") return undefined;

	// A loop that is cached as a whole gains from its iterations only if the next list has some of the same elements.
	const wholeNames = memo.reads.keepsElements?.(type) === true ? memo.getCapturedVariables(node) : undefined;
	const names = wholeNames ?? memo.iterationCaptures(node);
	const captured = names && capturedValues(names, (name) => findBinding(state, name));
	return captured && { node, captured, end: undefined };
}

/**
 * Writes the iteration's cached output and returns true, if there is any. Otherwise starts recording the iteration if
 * its output can be reused.
 */
function replayOrRecordIteration(state: State, iterations: IterationCache, loop: Loop): boolean {
	const { memo, budget, output } = state;
	const record = immutableRecord(loop.element);
	if (memo?.reads === undefined || record === undefined) return false;

	const { node } = iterations;
	const { reads } = memo;
	const hasIndexVariable = loop.pipe.variables.length > 1;
	const captured = hasIndexVariable ? [...iterations.captured, loop.index] : iterations.captured;

	const cached = memo.recall(node, record, captured);
	if (cached !== undefined && reads.isUnchanged(cached.reads)) {
		chargeSteps(state, cached.steps);
		write(state, cached.text);
		return true;
	}

	const start = output.length;
	const stepsBefore = budget.stepsLeft;
	state.recording = true;
	reads.begin();

	iterations.end = (shouldCache) => {
		iterations.end = undefined;
		state.recording = false;
		const recordedReads = reads.end();
		if (!shouldCache || recordedReads === undefined) return;

		const text = output.splice(start).join("");
		output.push(text);
		memo.store(node, record, { captured, text, steps: stepsBefore - budget.stepsLeft, reads: recordedReads });
	};
	return false;
}

/**
 * Assigns the loop variables. A single variable receives the element; with two variables, the first one receives the
 * index.
 */
function bindLoopVariables(
	state: State,
	pipe: Pipe,
	bindingCount: number,
	index: GoValue,
	element: GoValue,
	staticType: GoType | undefined,
): void {
	const { variables, isAssignment } = pipe;
	if (variables.length === 0) return;

	const { bindings } = state;
	const elementName = variables[variables.length - 1] as string;
	// With `:=`, the pipeline has just declared the variables, so they are the last bindings. With `=`, they can be
	// anywhere.
	const target = isAssignment ? findBinding(state, elementName) : bindings[bindingCount - 1];
	if (target !== undefined) {
		target.value = element;
		target.staticType = staticType;
	}

	if (variables.length < 2) return;
	const indexTarget = isAssignment ? findBinding(state, variables[0] as string) : bindings[bindingCount - 2];
	if (indexTarget !== undefined) indexTarget.value = index;
}
