import { tryParseDurationMs } from "../../lib/duration.ts";
import { DiscoError } from "../../lib/errors.ts";
import { sliceOf, stringType, structType } from "../../template/gotmpl/index.ts";

/** The Go template type of a list of name-value pairs. */
export const namedValues = sliceOf(structType("routes.NamedValue", { Name: stringType, Value: stringType }));

/** Matches a path whose characters are all safe in the configuration of HAProxy and nginx. */
export const plainPathPattern = /^\/[\w.~@:+=/-]*$/;

/** These headers control how a message is transmitted, so overriding them would break it. */
export const framingHeaders = new Set(["connection", "content-length", "transfer-encoding", "upgrade"]);

/**
 * Returns the error for an invalid value. `expected` completes the message "invalid value X; expected ...", which
 * `parseOptions` builds.
 */
export const invalidValue = (expected: string) => new DiscoError("VALUE_WRONG", expected);

/** Returns the error for an invalid option, with a complete reason. */
export const invalidOption = (reason: string) => new DiscoError("ROUTE_INVALID", reason);

/** Splits at commas and spaces. An empty list is rejected, because it could mean "none" or "all". */
export function parseList(text: string): readonly string[] {
	const items = text.split(/[\s,]+/).filter((item) => item !== "");
	if (items.length === 0) throw invalidOption("it is empty");
	return [...new Set(items)];
}

export function parseName(text: string, expected: string): string {
	if (!/^\w[\w.-]{0,63}$/.test(text)) throw invalidValue(expected);
	return text;
}

/** Parses a boolean. Off is returned as undefined, which stands for an option's default value. */
export function parseOnOff(text: string): true | undefined {
	if (!/^(?:true|false|yes|no|on|off|1|0)$/i.test(text)) throw invalidValue("true or false");
	return /^(?:true|yes|on|1)$/i.test(text) || undefined;
}

/**
 * Parses a duration such as `90s`, `5 min` or `1 day` into whole seconds, rounded up. Returns NaN for any other text.
 */
export function parseSeconds(text: string): number {
	// Convert the text to Go's duration syntax: shorten each unit to one letter, and turn days into hours.
	const duration = text
		.toLowerCase()
		.replaceAll(/ ?(s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:(?:ou)?rs?)?)(?![a-z]) ?/g, (_, unit: string) =>
			unit.charAt(0),
		)
		.replace(/^(\d+) ?d(?:ays?)?$/, (_, days: string) => `${Number(days) * 24}h`);
	return Math.ceil((tryParseDurationMs(duration) ?? Number.NaN) / 1000);
}

/** Returns the items of both lists, without duplicates. */
export function union<Item>(previous: readonly Item[], later: readonly Item[]): readonly Item[] {
	return [...new Map([...previous, ...later].map((item) => [JSON.stringify(item), item])).values()];
}
