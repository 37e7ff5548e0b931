import { DiscoError } from "../../lib/errors.ts";
import { readWholeJson } from "../../lib/json/index.ts";
import { pauseCounter, type Steps } from "../../lib/steps.ts";
import { type GoValue, goFloat, wellFormed } from "../gotmpl/index.ts";

/** Texts up to this length are parsed by V8, which is faster than our parser but cannot pause. */
const shortLengthMax = 32 * 1024;

/** Small numbers are shared, because a document can have a quarter of a million of them, which would delay the garbage collector. */
const smallNumbers: GoValue[] = [];
const smallNumberMax = 9999;

/** Reads a JSON document as template values; every number becomes a float64. Throws an error that says what is wrong. */
export function* readJsonValue(text: string): Steps<GoValue> {
	const plain: unknown = text.length <= shortLengthMax ? JSON.parse(text) : yield* readLong(text);
	yield;
	return isContainer(plain) ? yield* fromContainer(plain, pauseCounter()) : fromScalar(plain);
}

function* readLong(text: string): Steps<unknown> {
	try {
		return yield* readWholeJson(text);
	} catch (error) {
		// Templates accept deeper nesting than our parser, whatever the length of the text.
		if (error instanceof DiscoError && error.message.startsWith("nested deeper")) return JSON.parse(text);
		throw error;
	}
}

function isContainer(value: unknown): value is object {
	return typeof value === "object" && value !== null;
}

function* fromContainer(container: object, isPauseDue: () => boolean): Steps<GoValue> {
	if (Array.isArray(container)) {
		const items: GoValue[] = [];
		for (const item of container as readonly unknown[]) {
			items.push(isContainer(item) ? yield* fromContainer(item, isPauseDue) : fromScalar(item));
			if (isPauseDue()) yield;
		}
		return items;
	}
	const members = new Map<string, GoValue>();
	const given: Iterable<[string, unknown]> = container instanceof Map ? container : Object.entries(container);
	for (const [key, item] of given) {
		members.set(wellFormed(key), isContainer(item) ? yield* fromContainer(item, isPauseDue) : fromScalar(item));
		if (isPauseDue()) yield;
	}
	return members;
}

function fromScalar(value: unknown): GoValue {
	if (typeof value === "string") return wellFormed(value);
	if (typeof value !== "number" && typeof value !== "bigint") return value as boolean | null;
	const number = Number(value);
	if (Number.isInteger(number) && number <= smallNumberMax && (number > 0 || Object.is(number, 0))) {
		smallNumbers[number] ??= goFloat(number);
		return smallNumbers[number];
	}
	if (Number.isFinite(number)) return goFloat(number);
	throw new Error("json: cannot unmarshal number into Go value of type float64: it is too large");
}
