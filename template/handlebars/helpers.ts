import type { HelperDelegate, HelperOptions } from "handlebars";
import { errorMessage } from "../../lib/errors.ts";
import { type Logger, parseLogLevel } from "../../lib/log/index.ts";
import { mapSet, mapValues } from "../functions/index.ts";
import { Advice, type GoFunction, type GoValue } from "../gotmpl/index.ts";
import { callFunction } from "./call.ts";
import { type Location, PlacedError } from "./placed-error.ts";
import { iterationsMax, keysInOrder, plainToGoValue, toPlainValue } from "./plain.ts";
import type { Strictness } from "./strictness.ts";

/** The options that Handlebars passes to a helper after its arguments. `loc` was added in Handlebars 4.7. */
type Options = HelperOptions & { readonly loc?: Location };

/**
 * Wraps each template function in a Handlebars helper. Used as a block, a helper acts like `each` if it returns a list,
 * and like `with` otherwise.
 *
 * If a helper is called without arguments, a context field with the same name takes precedence, so that data can have
 * fields called `key` or `html`. For the same reason, `@index` and `@key` take precedence over the functions `index`
 * and `key`.
 */
export function functionHelpers(
	functions: ReadonlyMap<string, GoFunction>,
	onCall: (location: Location) => void,
	onResult: (args: readonly GoValue[], result: GoValue) => void,
	budget: LoopBudget,
	strictness: Strictness,
): Record<string, HelperDelegate> {
	const helpers: Record<string, HelperDelegate> = {};
	for (const [name, call] of functions) {
		helpers[name] = function (this: unknown, ...args: unknown[]) {
			const options = args.pop() as Options;
			if (args.length === 0 && options.loc !== undefined) strictness.checkLoneCall(this, name, options.loc);
			const field = args.length === 0 ? findFieldWithName(name, this, options) : undefined;
			if (field !== undefined) return field.value;

			if (options.loc !== undefined) onCall(options.loc);
			const result = withErrorPosition(name, options, () => {
				rejectNamedArguments(options);
				const values = args.map(plainToGoValue);
				const returned = callFunction(name, call, values);
				onResult(values, returned);
				return toPlainValue(returned);
			});
			return typeof options.fn === "function" ? renderBlock(result, this, options, budget) : result;
		};
	}

	return helpers;
}

/** Handlebars accepts `name=value` in every call, but no function would see it. */
function rejectNamedArguments({ hash }: Options): void {
	for (const name in hash) {
		const cause = new Advice('give the values in their order; a tag is a part of the name, as in service "blue.web"');
		throw new Error(`it takes no named arguments, such as ${name}`, { cause });
	}
}

/**
 * Returns the context or data field that has the same name as a helper. This is needed because Handlebars calls the
 * helper `index` even for `{{@index}}` or for a field named `index`.
 */
function findFieldWithName(name: string, context: unknown, options: Options): { readonly value: unknown } | undefined {
	for (const scope of [context, options.data]) {
		if (isObject(scope) && Object.hasOwn(scope, name))
			return { value: (scope as Readonly<Record<string, unknown>>)[name] };
	}
	return undefined;
}

/** Returns the helpers that correspond to the methods of `scratch`, the temporary key-value store of Go templates. */
export function scratchHelpers(scratch: () => Map<string, GoValue>): Record<string, HelperDelegate> {
	return {
		scratchKey: (key: unknown) => scratch().has(String(key)),
		scratchGet: (key: unknown) => toPlainValue(scratch().get(String(key))),
		scratchSet: (key: unknown, value: unknown) => {
			scratch().set(String(key), plainToGoValue(value));
			return "";
		},
		scratchMapSet: (key: unknown, mapKey: unknown, value: unknown) =>
			mapSet(scratch(), String(key), String(mapKey), plainToGoValue(value)),
		scratchMapValues: (key: unknown) => mapValues(scratch(), String(key)).map(toPlainValue),
	};
}

/** Returns the helper `{{log "text" level="warn"}}`, which writes to the program's log, never to standard output. */
export function logHelper(
	log: Logger,
	template: string,
	redact: (text: string) => string,
): Record<string, HelperDelegate> {
	return {
		log: (...args: unknown[]) => {
			const { hash } = args.pop() as Options;
			const level = parseLogLevel(String(hash["level"] ?? "info")) ?? "info";
			log[level](`${template}: ${redact(args.map(String).join(" "))}`);
		},
	};
}

/** Limits the total number of loop iterations in one rendering, so that a template cannot run for too long. */
export interface LoopBudget {
	/** Number of iterations that remain for all loops together. It is reset for each rendering. */
	iterationsLeft: number;
}

/**
 * Returns the helpers `each` and `raw`.
 *
 * Unlike the built-in `each`, ours visits maps in Go's key order. `raw` prints its block unchanged, as in
 * `{{{{raw}}}} {{name}} {{{{/raw}}}}`, unless the context has a field called `raw`, which takes precedence.
 */
export function blockHelpers(budget: LoopBudget): Record<string, HelperDelegate> {
	return {
		raw(this: unknown, ...args: unknown[]): unknown {
			const options = args.pop() as Options;
			const field = args.length === 0 ? findFieldWithName("raw", this, options) : undefined;
			if (typeof options.fn !== "function") return field?.value;
			return field === undefined ? options.fn(this) : renderBlock(field.value, this, options, budget);
		},

		each(this: unknown, ...args: unknown[]): string {
			const options = args.pop() as Options;
			const value = args[0];
			const list = typeof value === "function" ? undefined : value;
			return withErrorPosition("each", options, () => renderEach(list, this, options, budget));
		},
	};
}

function renderEach(value: unknown, context: unknown, options: Options, budget: LoopBudget): string {
	const keys = listKeys(value);
	if (keys.length === 0) return options.inverse(context);

	budget.iterationsLeft -= keys.length;
	if (budget.iterationsLeft < 0)
		throw new Error(`the template's loops run for more than ${iterationsMax} iterations in total`);

	// All iterations reuse one object for the `@` variables (`@key`, `@index` and so on), as Handlebars' own `each` does.
	const data = Object.assign(Object.create(null) as object, options.data, { _parent: options.data });
	let text = "";
	keys.forEach((key, index) => {
		const item = (value as Readonly<Record<string, unknown>>)[key];
		data.key = key;
		data.index = index;
		data.first = index === 0;
		data.last = index === keys.length - 1;
		text += options.fn(item, { data, blockParams: [item, key] });
	});
	return text;
}

function listKeys(value: unknown): readonly (string | number)[] {
	if (Array.isArray(value)) return value.map((_, index) => index);
	return isObject(value) ? keysInOrder(value) : [];
}

/**
 * Renders a helper's block: once per element for a list, the `else` branch for an empty result, and otherwise once with
 * the result as the context.
 */
function renderBlock(result: unknown, context: unknown, options: Options, budget: LoopBudget): string {
	if (Array.isArray(result)) return renderEach(result, context, options, budget);
	const isEmpty = result === null || result === undefined || result === false || result === "" || result === 0;
	return isEmpty ? options.inverse(context) : options.fn(result, { data: options.data, blockParams: [result] });
}

/**
 * Runs a helper and adds its position in the template to any error. An error from a nested helper already has a
 * position and is left unchanged.
 */
function withErrorPosition<T>(name: string, options: Options, run: () => T): T {
	try {
		return run();
	} catch (error) {
		if (error instanceof PlacedError) throw error;

		const location = options.loc ?? { start: { line: 0, column: 0 } };
		throw new PlacedError(location, `executing "" at <${name}>: error calling ${name}: ${errorMessage(error)}`, error);
	}
}

function isObject(value: unknown): value is object {
	return typeof value === "object" && value !== null;
}
