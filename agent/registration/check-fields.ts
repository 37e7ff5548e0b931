import { formatDuration } from "../../lib/duration.ts";
import { DiscoError } from "../../lib/errors.ts";
import {
	anything,
	boolean,
	type Decoder,
	durationMs,
	foldedName,
	integer,
	isObject,
	listOf,
	mapOf,
	objectOf,
	schemaOf,
	text,
	withSchema,
} from "../../lib/json/index.ts";
import { type CheckOptions, checkOptions } from "../../protocol/api/check-options.ts";

type OptionName = keyof CheckOptions;
/** The names of the check options that have this type, such as "duration". */
type OptionNamesOfType<Type> = {
	[Name in OptionName]: (typeof checkOptions)[Name]["type"] extends Type ? Name : never;
}[OptionName];

/** The options in a check registration, with durations in milliseconds. */
export type CheckFields = Omit<CheckOptions, OptionNamesOfType<"duration">> & {
	readonly [Name in OptionNamesOfType<"duration">]?: number;
};

/** Decodes HTTP headers: a list of values for each name. */
export const headerField = mapOf(listOf(text));

/** The decoder for each option type in `checkOptions`. */
const decoders = {
	text,
	boolean,
	integer,
	duration: durationMs,
	texts: listOf(text),
	header: headerField,
} as const;

const options = Object.entries(checkOptions) as [
	OptionName,
	{ readonly type: keyof typeof decoders; readonly key?: string; readonly isKeyInApi?: true },
][];

const fields: Readonly<Record<string, Decoder<unknown>>> = {
	...Object.fromEntries(options.map(([name, { type }]) => [name, decoders[type]])),
	// Consul's clients send these fields, which have no effect.
	ProxyHTTP: text,
	ProxyGRPC: text,
	Namespace: anything,
	Partition: anything,
};

/** Maps the configuration-file keys that the API also accepts, such as `service_id`, to their option names. */
const aliases: Readonly<Record<string, string>> = Object.fromEntries(
	options.flatMap(([name, { key, isKeyInApi }]) => (key !== undefined && isKeyInApi ? [[key, name]] : [])),
);

/** Decodes one check of a registration. */
export const checkFields = objectOf(fields, { aliases }) as Decoder<CheckFields>;

const durationOptionNames: ReadonlySet<string> = new Set(
	options.flatMap(([name, { type }]) => (type === "duration" ? [name] : [])),
);

/**
 * Returns whether all fields are absent or have Go's zero value, such as a TTL of 0s. A service with such a `Check` is
 * registered without a check.
 */
export function isEmptyCheck(check: CheckFields): boolean {
	return Object.values(check).every((value) => !value);
}

/**
 * Decodes a service's `Check` field. An empty check is normally ignored. But if it contains an empty duration, such as
 * `{"TTL": ""}` from an unset variable, it is rejected as in Consul. Otherwise the service would be healthy without the
 * intended check.
 */
export const singleCheckFields: Decoder<CheckFields> = withSchema(schemaOf(checkFields), (value, field) => {
	const check = checkFields(value, field);
	if (!isEmptyCheck(check) || !isObject(value)) return check;

	for (const [memberName, member] of value) {
		const normalizedName = foldedName(memberName);
		const name = [...durationOptionNames].find(
			(each) => each.toLowerCase() === normalizedName || each === aliases[normalizedName],
		);
		if (name !== undefined && member === "") {
			throw new DiscoError(
				"JSON_FIELD_INVALID",
				`time: invalid duration "" in ${field}.${name}; use a duration such as 10s, or omit ${field}`,
			);
		}
	}

	return check;
});

/** Returns the options in the API's format, with durations as strings and without the token. */
export function toApiCheck({ Token: _, ...check }: CheckFields): CheckOptions {
	return Object.fromEntries(
		Object.entries(check)
			.filter(([, value]) => value !== undefined)
			.map(([name, value]) => [name, durationOptionNames.has(name) ? formatDuration(Number(value)) : value]),
	);
}
