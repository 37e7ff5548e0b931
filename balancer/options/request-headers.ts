import { type HeaderList, mergeHeaders, readHeader } from "./headers.ts";
import type { RouteOption } from "./option.ts";
import template from "./request-headers.ctmpl";
import { namedValues } from "./values.ts";

export const requestHeaders: RouteOption<HeaderList> = {
	label: "REQUEST_HEADER_*",
	example: "shop",
	meaning: "sets a request header, as in `ROUTE_REQUEST_HEADER_X_TENANT`. An empty value removes it",
	read: readHeader,
	add: mergeHeaders,
	changesAccess: true,
	describe: (all) => `request headers ${all.map(({ Name }) => Name).join(", ")}`,
	fields: (all = []) => ({ RequestHeaders: all }),
	types: { RequestHeaders: namedValues },
	template,
};
