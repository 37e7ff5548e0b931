/** The Meta keys of the routes of one port (`route`, `route_allow`, `route_2`), with their values. */
export type RouteMeta = ReadonlyMap<string, string>;

/**
 * Returns whether a key belongs to a route. This includes misspelt keys such as `route.allow`. They may be meant to
 * protect a route, so they must not be mistaken for ordinary Meta.
 */
export function isRouteKey(key: string): boolean {
	return /^route(?![a-z0-9])/.test(key);
}

/** Returns whether a key holds the addresses of a route, as `route` and `route_2` do. */
export function isAddressKey(key: string): boolean {
	return /^route(?:[_-]\d+)?$/.test(key);
}

export function hasAddress(meta: RouteMeta): boolean {
	return [...meta].some(([key, value]) => isAddressKey(key) && value !== "");
}

/** Strips the surrounding whitespace and quotes from a value. Lists in Compose files and `--env-file` leave them in. */
export function unquote(value: string): string {
	return value.trim().replace(/^"([^"]*)"$|^'([^']*)'$/, "$1$2");
}

/**
 * The option that disables a route and gives the reason. Balancers return 503 for such a route, so that its requests do
 * not fall through to another one.
 */
export const problemOption = "problem";

/** The maximum length of a problem's text, which ensures that it fits into a Meta value. */
const problemCharactersMax = 400;

/** Disables all routes by adding a problem to each. A route that already has a problem keeps it. */
export function withProblem(meta: RouteMeta, problem: string): RouteMeta {
	const keys = [...meta.keys()].filter(isAddressKey).map((key) => `${key}_${problemOption}`);
	return new Map([...keys.map((key) => [key, problemText(problem)] as const), ...meta]);
}

/** Makes a problem fit into a Meta value: truncates it, and replaces everything but printable ASCII. */
export function problemText(problem: string): string {
	return problem.replaceAll(/[^ -~]/g, "?").slice(0, problemCharactersMax);
}

/** Returns the distinct problems of the routes. */
export function listRouteProblems(meta: Readonly<Record<string, string>>): readonly string[] {
	const isProblem = (key: string) => key.endsWith(`_${problemOption}`) && isAddressKey(key.replace(/_[a-z]+$/, ""));
	return [...new Set(Object.entries(meta).flatMap(([key, text]) => (isProblem(key) ? [text] : [])))];
}

/**
 * A service needs one of these keys in its Meta to have a route. They are listed individually, because the API's filter
 * expressions cannot match keys by prefix.
 */
export const routeMetaKeys = ["route", "ROUTE", "Route", "route_1", "route_2", "route_3", "route_problem"] as const;
