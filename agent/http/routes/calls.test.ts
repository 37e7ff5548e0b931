import { afterEach, expect, it } from "vitest";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { routeKeys } from "../../../protocol/routes/index.ts";
import { registration, serviceContent, startServer, write } from "../../datacenter/testing/test-server.ts";
import { type Endpoints, openToAll } from "../../endpoints/index.ts";
import type { HttpServerOptions, RouteReader } from "../handler/options.ts";
import type { Method, Operation } from "../handler/route.ts";
import { agent, closeAgents } from "../testing/test-agent.ts";
import { createRoutes } from "./routes.ts";

afterEach(closeAgents);

/** The options include only what the route table needs. */
const table = createRoutes({ config: {}, clock: nodeClock } as unknown as HttpServerOptions);

/** Sample requests (path suffix and body) that make each handler call every method that it declares. */
const samples: Readonly<Record<string, readonly (readonly [path: string, body?: unknown])[]>> = {
	"GET /v1/kv/": [["a"], ["a?recurse"], ["a?keys"]],
	"GET /v1/catalog/nodes": [["?near=n1"]],
	"GET /v1/catalog/services": [["?filter=ServiceName==web"]],
	"GET /v1/catalog/service/": [["web?near=n1"]],
	"GET /v1/health/node/": [["n1?near=n1"]],
	"GET /v1/health/checks/": [["web?near=n1"]],
	"GET /v1/health/state/": [["any?near=n1"]],
	"GET /v1/health/service/": [["web?near=n1"]],
	"GET /v1/internal/ui/services": [[""], ["?filter=Service.Service==web"]],
	"GET /v1/internal/ui/nodes": [["?brief"], [""]],
	"GET /v1/internal/ui/service-topology/": [["x?kind="]],
	"GET /v1/disco/instances": [["?service=web"]],
	"GET /v1/disco/search": [["?q=10.0.0.1"], ["?q=web-1"]],
	"GET /v1/disco/consumers": [["?service=web"]],
	"PUT /v1/disco/domains/": [["a.example?service=web"]],
	"DELETE /v1/disco/domains/": [["a.example?service=web"]],
	"PUT /v1/disco/requests": [["", { Balancer: "b" }]],
	"GET /v1/disco/traffic": [["?service=web"]],
	"GET /v1/disco/traces": [["?service=web"]],
	"PUT /v1/catalog/register": [["", { Node: "n2", Address: "10.0.0.2" }]],
	"PUT /v1/catalog/deregister": [["", { Node: "n2" }]],
	"PUT /v1/disco/agents/": [["n1/maintenance?enable=true"]],
	"PUT /v1/disco/cluster/join-token": [["", { Kind: "client" }]],
	"PUT /v1/disco/cluster/consul-agent": [["", { Node: "k1" }]],
	"PUT /v1/disco/cluster/stage": [["", { Direction: "next" }]],
	"PUT /v1/txn": [["", [{ KV: { Verb: "get-tree", Key: "a" } }]]],
	"PUT /v1/coordinate/update": [["", { Node: "n1", Coord: { Vec: [0, 0, 0, 0, 0, 0, 0, 0] } }]],
	"PUT /v1/disco/kv-copy/": [["a?to=b"]],
	"PUT /v1/disco/kv-import/": [["", [{ key: "a" }]]],
	"PUT /v1/disco/kv-import-secrets/": [["", [{ key: "a" }]]],
	"PUT /v1/disco/kv-rollback/": [["a?index=1&cas=1"]],
	"PUT /v1/disco/kv-delete": [["", ["a"]]],
	"PUT /v1/disco/kv-undo": [["?index=1"]],
	"POST /v1/query": [["", { Name: "q", Service: { Service: "web" } }]],
	"GET /v1/query/": [["x"], ["x/execute"], ["x/explain"]],
	"DELETE /v1/operator/raft/peer": [["?id=x"]],
	"POST /v1/operator/keyring": [["", { Key: "" }]],
	"PUT /v1/operator/keyring": [["", { Key: "" }]],
	"DELETE /v1/operator/keyring": [["", { Key: "" }]],
	"GET /v1/acl/token/": [["x"], ["x?expanded"]],
	"PUT /v1/acl/token/": [
		["x", {}],
		["x/clone", {}],
	],
	"POST /v1/acl/login": [["", { AuthMethod: "a", BearerToken: "b" }]],
};

/** These routes stream endlessly or stop the agent. */
const skipped = new Set(["GET /v1/agent/monitor", "PUT /v1/agent/leave", "GET /v1/agent/metrics/stream"]);

/** Returns endpoints that record each call as `family.method`. */
function recordCalls(own: Endpoints, calls: Set<string>): Endpoints {
	const recorded = (family: string) =>
		new Proxy({} as Record<string, unknown>, {
			get: (_, name: string) => {
				const methods = own[family as keyof Endpoints] as Readonly<Record<string, unknown>> | undefined;
				return (...asked: unknown[]) => {
					calls.add(`${family}.${name}`);
					const method = methods?.[name];
					if (typeof method === "function") return method(...asked);
					throw new DiscoError("NO_LEADER", "the test has no such endpoint");
				};
			},
		});
	return Object.fromEntries(
		[...Object.keys(own), "acl"].map((family) => [family, recorded(family)]),
	) as unknown as Endpoints;
}

it("every route calls exactly the methods that it declares", async () => {
	const { endpoints: own } = await startServer();
	await own.catalog.register(registration("n1", { service: serviceContent("web") }), write);
	const calls = new Set<string>();
	const parts = { endpoints: openToAll(recordCalls(own, calls)), pool: { isEncrypted: true } as never };

	// A service can only get a domain if it has a route.
	const value = Buffer.from('{"Service":"web"}');
	await own.kv.write({ operation: "set", key: `${routeKeys.owners}web.example`, value, flags: 0n }, write);
	const read = { ...write, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const routeReader = { keys: (prefix: string) => own.kv.list(prefix, read) } as unknown as RouteReader;

	const { base } = await agent({}, { ...parts, routeReader });
	const found: Record<string, readonly string[]> = {};
	const declared: Record<string, readonly string[]> = {};

	for (const { path, methods } of table) {
		for (const [method, { calls: asks = [] }] of Object.entries(methods) as [Method, Operation][]) {
			const name = `${method} ${path}`;
			if (skipped.has(name)) continue;
			calls.clear();
			for (const [rest, body = {}] of samples[name] ?? [[path.endsWith("/") ? "x" : ""]]) {
				const sent = method === "GET" ? {} : { body: JSON.stringify(body) };
				await (await fetch(base + path + rest, { method, ...sent, redirect: "manual" })).arrayBuffer();
			}
			found[name] = [...calls].sort();
			declared[name] = [...asks].sort();
		}
	}

	expect(found).toEqual(declared);
});
