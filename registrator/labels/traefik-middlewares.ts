import { findingsOf, type MiddlewareLabel, rowOf, shownName } from "./rows.ts";
import { table } from "./table.ts";
import { listOf, type Options } from "./translation.ts";

/** The labels of one router, service or middleware, by the rest of their names in lower case. */
export type Settings = ReadonlyMap<string, string>;

export interface Middlewares {
	readonly options: Options;
	readonly redirectsToHttps: boolean;
	readonly problem: string | undefined;
	readonly warnings: readonly string[];
}

/** Limits how many middlewares a router can use, because chains can contain themselves. */
const middlewaresMax = 100;

/** Translates the middlewares of a router. Each one that closes the route becomes a partial in `use`, which the operator must write. */
export function translateMiddlewares(
	names: readonly string[],
	defined: ReadonlyMap<string, Settings>,
	router: Pick<MiddlewareLabel, "paths" | "isSecure">,
): Middlewares {
	let options: Options = {};
	let redirectsToHttps = false;
	const use = new Set<string>();
	const warnings: string[] = [];
	const members = withoutChains(names, defined);
	for (const { name, settings } of members ?? []) {
		if (!/^\w[\w.-]*$/.test(name)) {
			const problem = "the name of a middleware is not valid; separate names by commas, without quotes";
			return { options: {}, redirectsToHttps, problem, warnings: [] };
		}
		const own = settings && translateOne({ ...router, middleware: name, settings }, options);
		if (own?.options === undefined) use.add(name);
		else redirectsToHttps ||= settings?.has("redirectscheme.scheme") === true;
		options = { ...options, ...own?.options };
		warnings.push(...(own?.warnings ?? []).map((text) => `middleware ${name}: ${text}`));
	}
	return {
		options: use.size === 0 ? options : { ...options, use: [...use].join(",") },
		redirectsToHttps,
		problem:
			members === undefined ? `it has more than ${middlewaresMax} middlewares, or a chain contains itself` : undefined,
		warnings,
	};
}

/** Replaces chains by their members. `settings` is undefined for a middleware that is defined elsewhere. */
function withoutChains(names: readonly string[], defined: ReadonlyMap<string, Settings>) {
	const members = new Map<string, { readonly name: string; readonly settings: Settings | undefined }>();
	let waiting = names;
	for (let count = 0; waiting.length > 0; count++) {
		if (count + waiting.length > middlewaresMax) return undefined;
		const [given = "", ...rest] = waiting;
		const key = given.toLowerCase().replace(/@docker$/, "");
		const settings = defined.get(key);
		const chain = settings?.size === 1 ? settings.get("chain.middlewares") : undefined;
		waiting = [...listOf(chain), ...rest];
		if (chain === undefined) members.set(key, { name: given.replace(/@.*/, ""), settings });
	}
	return [...members.values()];
}

/** Returns no options if the middleware needs a partial. `former` has the options of the middlewares before it. */
function translateOne(
	context: Omit<MiddlewareLabel, "key" | "value">,
	former: Options,
): { readonly options?: Options; readonly warnings: readonly string[] } {
	const { settings, middleware } = context;
	const refused = (reason: string) => ({ warnings: [`${reason}; the partial ${middleware}.tpl must replace it`] });
	const { problems, warnings } = findingsOf(table.middleware, settings);
	if (problems[0] !== undefined) return refused(problems[0]);
	const kinds = new Set([...settings.keys()].map((key) => key.replace(/\..*/s, "")));
	if (kinds.size > 1) return refused(`it is of several kinds (${[...kinds].join(", ")})`);
	if (kinds.has("redirectscheme") && settings.get("redirectscheme.scheme")?.toLowerCase() !== "https") {
		return refused("it does not redirect to https");
	}
	const options: Record<string, string> = {};
	for (const [key, value] of settings) {
		const translate = rowOf(table.middleware, key)?.options ?? (() => ({}));
		const own = translate({ ...context, key, value });
		if (own === undefined) return refused(`${shownName(key)} is not translated with this value`);
		Object.assign(options, own);
	}
	const [kind = ""] = kinds;
	if (Object.keys(options).length === 0 && /auth$|list$/.test(kind)) return refused(`its ${kind} is incomplete`);
	// Two limits or rewrites add up, even if they are equal.
	const isRepeated = (key: string) => key in former && (former[key] !== options[key] || /^(limit|rewrite)$/.test(key));
	const repeated = Object.keys(options).find(isRepeated);
	if (repeated !== undefined) return refused(`an earlier middleware sets ROUTE_${repeated.toUpperCase()}, too`);
	const seesOtherPath = "forward_auth" in options && "rewrite" in former;
	return {
		options,
		warnings: seesOtherPath ? [...warnings, "the login service sees the path before its prefix is stripped"] : warnings,
	};
}
