import template from "./headers.ctmpl";
import type { RouteOption } from "./option.ts";
import { framingHeaders, invalidOption, namedValues } from "./values.ts";

/** Headers with their values. An empty value removes its header. */
export type HeaderList = readonly { readonly Name: string; readonly Value: string }[];

/** Validates one header from a label, and appends it to the headers from the route's other labels. */
export function readHeader(Value: string, Name: string, previous: HeaderList = []): HeaderList {
	if (framingHeaders.has(Name)) throw invalidOption("this header cannot be set");
	// The error does not quote the value, which may be a secret.
	if (!/^[ -~]*$/.test(Value)) throw invalidOption("its value is not one line of ASCII text");
	return [...previous, { Name, Value }];
}

/** Merges two lists. If both have a header, the later value wins. */
export function mergeHeaders(previous: HeaderList, later: HeaderList): HeaderList {
	return [...new Map([...previous, ...later].map((header) => [header.Name, header])).values()];
}

export const headers: RouteOption<HeaderList> = {
	label: "HEADER_*",
	example: "DENY",
	meaning: "sets a response header, as in `ROUTE_HEADER_X_FRAME_OPTIONS`. An empty value removes it",
	read: readHeader,
	add: mergeHeaders,
	describe: (all) => `headers ${all.map(({ Name }) => Name).join(", ")}`,
	fields: (all = []) => ({
		Headers: all.filter(({ Value }) => Value !== ""),
		RemovedHeaders: all.flatMap(({ Name, Value }) => (Value === "" ? Name : [])),
	}),
	types: { Headers: namedValues },
	template,
};
