import type { Difference } from "./compare.ts";
import type { Step } from "./dice.ts";

/**
 * Differences that are intended, or that are bugs of the reference. docs/migration/differences.md describes them for
 * users.
 */
const expected: readonly ((difference: Difference, step: Step) => boolean)[] = [
	// Our catalog indexes change less often: a node's index changes only with that node, and a table's index only with
	// that table.
	({ where }, { path }) => where === "X-Consul-Index" && /\/v1\/(?:catalog|health)\//.test(path),
	// We remember each deleted key, but the reference remembers one prefix for a whole tree.
	({ where }, { path }) => where === "X-Consul-Index" && /^\/v1\/kv\/.*\?.*(?:recurse|keys)/.test(path),
	// The reference also caches blocking health queries that did not ask for caching.
	({ where, reference }, { path }) =>
		where === "X-Cache" && reference === "HIT" && path.startsWith("/v1/health/service/"),
	// Other messages also advance the event clock.
	({ where }, { path }) => where.endsWith(".LTime") && path.startsWith("/v1/event/"),
	// We do not support the mesh, the internal endpoints or the metrics stream.
	(_difference, { path }) =>
		/^\/v1\/(?:agent\/connect|agent\/metrics\/stream|config|connect|discovery-chain|exported|imported|internal|peering)/.test(
			path,
		),
	// The reference generates this filter itself, and the generated one has no name before the dot.
	({ reference }, { path }) =>
		/[?&]node-meta=(?:&|$)/.test(path) &&
		/[?&]index=[1-9]/.test(path) &&
		(reference === 500 || String(reference).startsWith("text/plain")),
	// Without permission for the service, the reference returns an empty list before it has looked at the rest of the
	// request.
	(_difference, { path, headers }) =>
		headers !== undefined && /^\/v1\/(?:catalog|health)\/(?:connect|ingress)/.test(path),
	// We reject an unknown token before we look up the query.
	({ reference, ours, kind }, { path, headers }) =>
		headers !== undefined &&
		path.startsWith("/v1/query/") &&
		((reference === 404 && ours === 403) || (kind === "header" && ours === undefined)),
	// Node's HTTP parser rejects these requests, so only the status can be compared.
	({ where }, { path }) => where === "Content-Type" && /%zz|%00|%FF/.test(path),
];

export function isExpected(difference: Difference, step: Step): boolean {
	return expected.some((is) => is(difference, step));
}
