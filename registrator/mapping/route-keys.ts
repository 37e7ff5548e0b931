/** The Meta keys of the routes of one port (`route`, `route_allow`, `route_2`), with their values. */
export type RouteMeta = ReadonlyMap<string, string>;

/** Returns whether a key belongs to a route. This includes misspelt keys such as `route.allow`, because they may be meant to protect one. */
export function isRouteKey(key: string): boolean {
	return /^route(?![a-z0-9])/.test(key);
}

/** Returns whether a key has the addresses of a route: `route` or `route_2`. */
export function isAddressKey(key: string): boolean {
	return /^route(?:[_-]\d+)?$/.test(key);
}

export function hasAddress(meta: RouteMeta): boolean {
	return [...meta].some(([key, value]) => isAddressKey(key) && value !== "");
}

/** Returns a value without blanks and quotes around it, which lists in Compose files and `--env-file` keep. */
export function unquoted(value: string): string {
	return value.trim().replace(/^"([^"]*)"$|^'([^']*)'$/, "$1$2");
}

/** The option that disables a route and says why. Balancers answer 503 for it, so that its requests reach no other route. */
export const problemOption = "problem";

/** Limits a problem, so that it fits into a value of Meta in any script. */
const problemCharactersMax = 400;

/** Returns the routes with a problem that disables all of them. A route keeps a problem that it has already. */
export function withProblem(meta: RouteMeta, problem: string): RouteMeta {
	const keys = [...meta.keys()].filter(isAddressKey).map((key) => `${key}_${problemOption}`);
	return new Map([...keys.map((key) => [key, problemText(problem)] as const), ...meta]);
}

export function problemText(problem: string): string {
	return problem.replaceAll(/[^ -~]/g, "?").slice(0, problemCharactersMax);
}

/** Returns the different problems of the routes. */
export function problemsOf(meta: Readonly<Record<string, string>>): readonly string[] {
	const isProblem = (key: string) => key.endsWith(`_${problemOption}`) && isAddressKey(key.replace(/_[a-z]+$/, ""));
	return [...new Set(Object.entries(meta).flatMap(([key, text]) => (isProblem(key) ? [text] : [])))];
}
