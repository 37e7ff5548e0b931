import type { QuickRequest } from "./quick-request.ts";

/** A route that quick connections serve. A path that ends with a slash matches everything below it. */
interface QuickRoute {
	readonly path: string;
	readonly methods: object;
}

/**
 * Returns a function that finds the route for a request. It returns undefined for requests that quick connections do
 * not handle, because their path, method or query is unusual, or their head is longer than `headerBytesMax`.
 */
export function createQuickRouteFinder<Route extends QuickRoute>(
	routes: readonly Route[],
	headerBytesMax = Number.POSITIVE_INFINITY,
): (request: QuickRequest) => Route | undefined {
	const exact = new Map(routes.filter(({ path }) => !path.endsWith("/")).map((route) => [route.path, route]));
	const prefixes = routes.filter(({ path }) => path.endsWith("/"));

	return (request) => {
		const { url, path, search, method, head } = request;
		if (url.length + head.lines.length > headerBytesMax) return undefined;
		if (search !== "" && unusualQuery.test(search) && !isQuickStream(request)) return undefined;

		const route = exact.get(path) ?? prefixes.find((each) => path.startsWith(each.path));
		return route !== undefined && Object.hasOwn(route.methods, method) ? route : undefined;
	};
}

/** Parameters of event streams whose events depend only on the state, so that clients can share them. */
const quickStreamParameters = new Set(
	"stream delta recurse keys separator passing tag node-meta filter stale".split(" "),
);

/** Returns whether a request is for an event stream that quick connections can serve. */
export function isQuickStream({ method, search }: Pick<QuickRequest, "method" | "search">): boolean {
	if (method !== "GET" || !search.includes("stream") || search.includes("%")) return false;
	const names = search.split("&").map((pair) => pair.split("=", 1)[0] ?? "");
	return names.includes("stream") && names.every((name) => quickStreamParameters.has(name));
}

/**
 * Matches the query strings that quick connections leave to node:http, unless `isQuickStream` accepts them. These are
 * queries with `stream`, and those with a percent escape in a place that the cache reads without decoding: in a
 * parameter name, or in the value of `index` or `wait`.
 */
const unusualQuery = /(?:^|&)(?:stream(?:[=&]|$)|[^=&%]*%|(?:index|wait)=[^&%]*%)/;
