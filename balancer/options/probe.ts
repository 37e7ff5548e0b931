import type { RouteOption } from "./option.ts";
import { invalidValue } from "./values.ts";

const pathLengthMax = 200;
const pathWithQuery = /^\/[\w.~@:+=/%?&,;-]*$/;

export const probe: RouteOption<string | false> = {
	label: "PROBE",
	example: "/login",
	meaning:
		"sets the path that disco requests after a failure and during a deployment (default: the route's own). `false` turns probes off",
	mayBeSecret: true,
	read(text) {
		if (/^(?:true|yes|on|1)$/i.test(text)) return undefined;
		if (/^(?:false|no|off|0)$/i.test(text)) return false;

		if (text.length > pathLengthMax || !pathWithQuery.test(text)) throw invalidValue("false or a path such as /login");
		return text;
	},
	worksWithTcp: true,
	describe: (path) => (path === false ? "no probes" : `probe ${withoutQuery(path)}`),
};

/** Removes the query string from a path before it is displayed, because the query may contain a secret. */
export const withoutQuery = (path: string) => path.replace(/\?.*/, "");
