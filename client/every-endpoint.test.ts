import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { HttpServerOptions } from "../agent/http/handler/options.ts";
import { createRoutes } from "../agent/http/routes/routes.ts";
import { nodeClock } from "../lib/node/index.ts";
import type { Announcement } from "../protocol/api/index.ts";
import { type Client, createClient } from "./index.ts";

/** The request that a call must send, and the agent's response to it. */
type Case = readonly [request: string, call: (client: Client) => Promise<unknown>, answer?: unknown, status?: number];

const first = async (lines: AsyncGenerator<string>) => {
	for await (const line of lines) return line;
	return undefined;
};

/** Every typed method whose request no other test checks. */
const cases: readonly Case[] = [
	["GET /v1/agent/host", (c) => c.agent.host()],
	["GET /v1/agent/version", (c) => c.agent.version()],
	["GET /v1/disco/dns/web.service?type=SRV", (c) => c.agent.dnsAnswer("web.service", { type: "SRV" }), {}],
	["GET /v1/agent/metrics/certificates", (c) => c.agent.certificates(), { certificates: [] }],
	["GET /v1/agent/members?filter=Name%20%3D%3D%20%22a%22", (c) => c.agent.members({ filter: 'Name == "a"' })],
	["GET /v1/connect/ca/roots", (c) => c.authority.roots()],
	["GET /v1/agent/connect/ca/leaf/a%2Fb?index=5", (c) => c.authority.serviceCertificate("a/b", { index: 5 })],
	["GET /v1/operator/usage?global", (c) => c.operator.usage({ global: true }), { Usage: {} }],
	["GET /v1/agent/reachability?timeout=500ms&wan=1", (c) => c.agent.reachability({ forMs: 500, wan: true })],
	["GET /v1/agent/metrics", (c) => c.agent.metrics()],
	["GET /v1/agent/metrics?format=prometheus", (c) => c.agent.metricsText()],
	[
		"GET /v1/agent/monitor?loglevel=debug&logjson",
		(c) => first(c.agent.monitor({ level: "debug", json: true })),
		"line",
	],
	["GET /v1/disco/log-level", (c) => c.agent.logLevels(), {}],
	['PUT /v1/disco/log-level {"Level":"debug"}', (c) => c.agent.setLogLevels({ Level: "debug" }), {}],
	['PUT /v1/agent/token/default {"Token":"t"}', (c) => c.agent.setToken("default", "t")],
	["PUT /v1/agent/service/drain/w%2F1?for=5000ms", (c) => c.agent.drain("w/1", { forMs: 5000 })],
	[
		"PUT /v1/disco/standby/api?enable=true&containers=shop-web&except=shop-web-1",
		(c) => c.agent.setStandby({ Service: "api", Name: "shop-web", Except: ["shop-web-1"] }, true),
	],
	["GET /v1/agent/health/service/name/w", (c) => c.agent.serviceHealth("w"), [], 503],
	["GET /v1/agent/health/service/id/w", (c) => c.agent.instanceHealth("w"), {}, 429],
	["PUT /v1/agent/join/1.2.3.4?wan=1", (c) => c.agent.join("1.2.3.4", { wan: true })],
	["PUT /v1/agent/force-leave/n?prune", (c) => c.agent.forceLeave("n", { prune: true })],
	["GET /v1/disco/domains?service=web", (c) => c.domains.list({ service: "web" }), []],
	["PUT /v1/disco/domains/a.example?service=web", (c) => c.domains.add("a.example", "web"), {}],
	["DELETE /v1/disco/domains/a.example?service=web", (c) => c.domains.remove("a.example", "web"), true],
	["GET /v1/disco/locks", (c) => c.session.locks(), []],
	["PUT /v1/disco/agents/n/maintenance?enable=true&reason=r", (c) => c.agents.maintenance("n", true, { reason: "r" })],
	[
		"PUT /v1/disco/agents/n/service/maintenance/w%2F1?enable=false",
		(c) => c.agents.serviceMaintenance("n", "w/1", false),
	],
	["PUT /v1/disco/agents/n/service/weight/w?weight=9", (c) => c.agents.setWeight("n", "w", 9)],
	["PUT /v1/disco/agents/n/service/drain/w?for=5000ms", (c) => c.agents.drain("n", "w", { forMs: 5000 })],
	["PUT /v1/disco/agents/n/service/deregister/w", (c) => c.agents.deregisterService("n", "w")],
	['PUT /v1/disco/cluster/join-token {"Kind":"client"}', (c) => c.membership.createJoinToken({ Kind: "client" }), {}],
	["GET /v1/disco/cluster/join-tokens", (c) => c.membership.joinTokens()],
	["DELETE /v1/disco/cluster/join-token/a", (c) => c.membership.revokeJoinToken("a")],
	["GET /v1/disco/cluster/agents", (c) => c.membership.agents()],
	["DELETE /v1/disco/cluster/agent/n", (c) => c.membership.removeAgent("n")],
	["GET /v1/disco/cluster/authority", (c) => c.membership.authority(), {}],
	['PUT /v1/disco/cluster/authority {"Now":true}', (c) => c.membership.rotateAuthority({ Now: true }), {}],
	["GET /v1/disco/cluster/stage", (c) => c.membership.stage()],
	['PUT /v1/disco/cluster/stage {"Direction":"next"}', (c) => c.membership.changeStage({ Direction: "next" }), {}],
	['PUT /v1/disco/cluster/login {"Proof":"a"}', (c) => c.membership.login("a")],
	['PUT /v1/disco/cluster/secure {"ManagementToken":"a"}', (c) => c.membership.secure({ ManagementToken: "a" })],
	['PUT /v1/disco/cluster/join {"Token":"a"}', (c) => c.membership.join("a")],
	['PUT /v1/disco/cluster/consul-agent {"Node":"n"}', (c) => c.membership.admitConsulAgent({ Node: "n" }), {}],
	["GET /v1/catalog/node-services/n", (c) => c.catalog.nodeServices("n")],
	[
		"GET /v1/disco/timeline?service=web&limit=5&kind=check%2Ckey",
		(c) => c.timeline.changes({ service: "web", kinds: ["check", "key"], limit: 5 }),
	],
	["GET /v1/internal/ui/services", (c) => c.summaries.services()],
	["GET /v1/internal/ui/services?brief", (c) => c.summaries.briefServices()],
	["GET /v1/internal/ui/nodes", (c) => c.summaries.nodes()],
	["GET /v1/internal/ui/nodes?brief", (c) => c.summaries.briefNodes()],
	["GET /v1/internal/ui/node/n%2F1", (c) => c.summaries.node("n/1")],
	["GET /v1/internal/ui/catalog-overview", (c) => c.summaries.overview()],
	[
		"GET /v1/disco/instances?service=a%2Fb&service=c&passing=1",
		(c) => c.health.services(["a/b", "c"], { passing: true }),
	],
	["GET /v1/disco/service-changes?all", (c) => c.catalog.serviceChanges({ all: true })],
	["GET /v1/disco/search?q=a%20b", (c) => c.summaries.search("a b")],
	[
		'PUT /v1/coordinate/update {"Node":"n","Coord":{"Vec":[0],"Error":1,"Adjustment":0,"Height":0}}',
		(c) => c.coordinate.update({ Node: "n", Coord: { Vec: [0], Error: 1, Adjustment: 0, Height: 0 } }),
	],
	["GET /v1/disco/consumers?service=w", (c) => c.consumers.of({ service: "w" }), []],
	["GET /v1/disco/traces?service=w", (c) => c.consumers.traces("w"), []],
	["GET /v1/disco/verdict?limit=5&routes", (c) => c.status.verdict({ limit: 5, routes: true }), { Problems: [] }],
	["PUT /v1/disco/notify/test", (c) => c.agent.notifyTest(), []],
	["GET /v1/disco/requests?follow&limit=0", (c) => c.consumers.requests({ follow: true, limit: 0 }), {}],
	["GET /v1/disco/traffic?service=a&service=b", (c) => c.consumers.traffic({ Services: ["a", "b"] }), {}],
	['PUT /v1/disco/requests?wait=5s {"Balancer":"b"}', (c) => c.consumers.balancerTurn({ Balancer: "b" }), {}],
	["GET /v1/disco/tools", (c) => c.consumers.tools(), []],
	['PUT /v1/disco/announce {"Name":"t"}', (c) => c.consumers.announce({ Name: "t" } as Announcement)],
	["GET /v1/kv-history/a/%C3%BC", (c) => c.kv.history("/a/ü"), []],
	["GET /v1/disco/kv-history-keys/a/", (c) => c.kv.historyKeys("a/"), []],
	[
		"GET /v1/disco/keys/a/?search=b%20c&values&after=a%2Fb&limit=5",
		(c) => c.kv.page("a/", { search: "b c", values: true, after: "a/b", limit: 5 }),
	],
	[
		"PUT /v1/disco/kv-copy/a/?to=b%2F&move&overwrite&dry&note=why&author=anna",
		(c) => c.kv.copy("a/", "b/", { move: true, overwrite: true, dry: true, note: "why", author: "anna" }),
	],
	[
		'PUT /v1/disco/kv-import/b/?overwrite [{"key":"a","flags":18446744073709551615,"value":""}]',
		(c) => c.kv.import([{ Key: "a", Flags: 2n ** 64n - 1n, Value: null }], { prefix: "b/", overwrite: true }),
	],
	['PUT /v1/disco/kv-delete ["a/","b"]', (c) => c.kv.deleteAll(["a/", "b"])],
	["PUT /v1/disco/kv-undo?index=7", (c) => c.kv.undo(7)],
	["PUT /v1/disco/kv-rollback/a?index=7&cas=9", (c) => c.kv.rollback("a", 7, { cas: 9 })],
	["PUT /v1/disco/kv-secret/a v", (c) => c.kv.put("a", "v", { secret: true })],
	["PUT /v1/disco/kv-secret/a?plain v", (c) => c.kv.put("a", "v", { secret: false })],
	[
		'PUT /v1/disco/kv-import-secrets/b/ [{"key":"a","flags":0,"value":"dg==","secret":true}]',
		(c) => c.kv.import([{ Key: "a", Flags: 0, Value: "dg==", Secret: true }], { prefix: "b/" }),
	],
	["GET /v1/kv/a/?recurse&mask", (c) => c.kv.list("a/", { mask: true }), []],
	["PUT /v1/disco/kv-check?as=toml a = 1", (c) => c.kv.check("a = 1", "toml"), { Errors: [] }],
	["GET /v1/query/q/explain", (c) => c.preparedQuery.explain("q")],
	['PUT /v1/query/q {"Service":{"Service":"w"}}', (c) => c.preparedQuery.update("q", { Service: { Service: "w" } })],
	["GET /v1/snapshot?stale", async (c) => (await c.snapshot.save({ stale: true })).cancel()],
	["GET /v1/operator/raft/configuration?stale", (c) => c.operator.raftConfiguration({ stale: true })],
	["POST /v1/operator/raft/transfer-leader?id=x", (c) => c.operator.transferRaftLeader("x")],
	["DELETE /v1/operator/raft/peer?id=x", (c) => c.operator.removeRaftPeer({ id: "x" })],
	["DELETE /v1/operator/raft/peer?address=1%3A2", (c) => c.operator.removeRaftPeer({ address: "1:2" })],
	["POST /v1/operator/raft/transfer-leader?id=x", (c) => c.operator.transferLeadership({ id: "x" })],
	["GET /v1/operator/autopilot/configuration", (c) => c.operator.autopilotConfiguration()],
	[
		'PUT /v1/operator/autopilot/configuration?cas=7 {"MinQuorum":3}',
		(c) => c.operator.setAutopilotConfiguration({ MinQuorum: 3 }, { cas: 7 }),
	],
	["GET /v1/operator/autopilot/health", (c) => c.operator.autopilotHealth(), {}, 429],
	["GET /v1/operator/autopilot/state", (c) => c.operator.autopilotState()],
	["GET /v1/operator/keyring?local-only=true", (c) => c.operator.keyrings({ localOnly: true })],
	['PUT /v1/disco/cluster/routes-key {"Key":"k"}', (c) => c.membership.replaceRoutesKey("k")],
	["PUT /v1/disco/cluster/gossip-key {}", (c) => c.membership.createGossipKey()],
	['POST /v1/operator/keyring?relay-factor=1 {"Key":"k"}', (c) => c.operator.installKey("k", { relayFactor: 1 })],
	['PUT /v1/operator/keyring {"Key":"k"}', (c) => c.operator.useKey("k")],
	['DELETE /v1/operator/keyring {"Key":"k"}', (c) => c.operator.removeKey("k")],
	[
		'PUT /v1/txn [{"Node":{"Verb":"set","Node":{"Node":"n","Address":"a"}}},{"Service":{"Verb":"get","Node":"n","Service":{"ID":"s"}}},{"Check":{"Verb":"delete","Check":{"Node":"n","CheckID":"c"}}}]',
		(c) =>
			c.txn.apply([
				{ node: { verb: "set", node: { Node: "n", Address: "a" } } },
				{ service: { verb: "get", node: "n", service: { ID: "s" } } },
				{ check: { verb: "delete", check: { Node: "n", CheckID: "c" } } },
			]),
		{ Results: [] },
	],

	["PUT /v1/acl/bootstrap", (c) => c.acl.bootstrap()],
	['PUT /v1/acl/bootstrap {"BootstrapSecret":"s"}', (c) => c.acl.bootstrap({ secretId: "s" })],
	["GET /v1/acl/replication", (c) => c.acl.replication()],
	[
		'POST /v1/acl/login {"AuthMethod":"m","BearerToken":"b"}',
		(c) => c.acl.login({ authMethod: "m", bearerToken: "b" }),
	],
	["POST /v1/acl/logout", (c) => c.acl.logout()],
	[
		'POST /v1/internal/acl/authorize [{"Resource":"key","Access":"read","Segment":"a"}]',
		(c) => c.acl.authorize([{ Resource: "key", Access: "read", Segment: "a" }]),
	],
	["GET /v1/acl/uses", (c) => c.acl.uses()],
	[
		'POST /v1/acl/explain {"Method":"PUT","Path":"/v1/kv/a"}',
		(c) => c.acl.explain({ Method: "PUT", Path: "/v1/kv/a" }),
	],
	["GET /v1/acl/policies", (c) => c.acl.policies()],
	["GET /v1/acl/policy/p", (c) => c.acl.policy("p")],
	["GET /v1/acl/policy/name/p", (c) => c.acl.policyByName("p")],
	['PUT /v1/acl/policy {"Name":"p"}', (c) => c.acl.createPolicy({ Name: "p" })],
	['PUT /v1/acl/policy/i {"Name":"p","ID":"i"}', (c) => c.acl.updatePolicy("i", { Name: "p" })],
	["DELETE /v1/acl/policy/i", (c) => c.acl.deletePolicy("i")],
	["GET /v1/acl/templated-policies", (c) => c.acl.templatedPolicies()],
	["GET /v1/acl/templated-policy/name/builtin/dns", (c) => c.acl.templatedPolicy("builtin/dns")],
	[
		'POST /v1/acl/templated-policy/preview/builtin/node {"Name":"n"}',
		(c) => c.acl.previewTemplatedPolicy("builtin/node", { Name: "n" }),
	],
	["GET /v1/acl/roles?policy=p", (c) => c.acl.roles({ policy: "p" })],
	["GET /v1/acl/role/r", (c) => c.acl.role("r")],
	["GET /v1/acl/role/name/r", (c) => c.acl.roleByName("r"), null, 404],
	['PUT /v1/acl/role {"Name":"r"}', (c) => c.acl.createRole({ Name: "r" })],
	['PUT /v1/acl/role/i {"Name":"r","ID":"i"}', (c) => c.acl.updateRole("i", { Name: "r" })],
	["DELETE /v1/acl/role/i", (c) => c.acl.deleteRole("i")],
	["GET /v1/acl/tokens?policy=p&role=r&authmethod=m", (c) => c.acl.tokens({ policy: "p", role: "r", authMethod: "m" })],
	["GET /v1/acl/token/t?expanded", (c) => c.acl.token("t", { expanded: true })],
	["GET /v1/acl/token/self", (c) => c.acl.selfToken()],
	['PUT /v1/acl/token {"ExpirationTTL":"1h"}', (c) => c.acl.createToken({ ExpirationTTL: "1h" })],
	['PUT /v1/acl/token/t {"Description":"d","AccessorID":"t"}', (c) => c.acl.updateToken("t", { Description: "d" })],
	['PUT /v1/acl/token/t/clone {"Description":"d"}', (c) => c.acl.cloneToken("t", "d")],
	["DELETE /v1/acl/token/t", (c) => c.acl.deleteToken("t")],
	["GET /v1/acl/auth-methods", (c) => c.acl.authMethods()],
	["GET /v1/acl/auth-method/m", (c) => c.acl.authMethod("m")],
	['PUT /v1/acl/auth-method {"Name":"m"}', (c) => c.acl.createAuthMethod({ Name: "m" })],
	['PUT /v1/acl/auth-method/m {"Type":"jwt","Name":"m"}', (c) => c.acl.updateAuthMethod("m", { Type: "jwt" })],
	["DELETE /v1/acl/auth-method/m", (c) => c.acl.deleteAuthMethod("m")],
	["GET /v1/acl/binding-rules?authmethod=m", (c) => c.acl.bindingRules({ authMethod: "m" })],
	["GET /v1/acl/binding-rule/b", (c) => c.acl.bindingRule("b")],
	['PUT /v1/acl/binding-rule {"BindName":"b"}', (c) => c.acl.createBindingRule({ BindName: "b" })],
	['PUT /v1/acl/binding-rule/i {"BindName":"b","ID":"i"}', (c) => c.acl.updateBindingRule("i", { BindName: "b" })],
	["DELETE /v1/acl/binding-rule/i", (c) => c.acl.deleteBindingRule("i")],
];

/** Methods that are not listed above, because `client.test.ts` checks their requests. */
const others: readonly Case[] = [
	["GET /v1/agent/self", (c) => c.agent.self()],
	["GET /v1/agent/members", (c) => c.agent.members()],
	["GET /v1/agent/services", (c) => c.agent.services()],
	["GET /v1/agent/service/w", (c) => c.agent.service("w")],
	["GET /v1/agent/checks", (c) => c.agent.checks()],
	['PUT /v1/agent/service/register {"Name":"w"}', (c) => c.agent.registerService({ Name: "w" })],
	["PUT /v1/agent/service/deregister/w", (c) => c.agent.deregisterService("w")],
	["PUT /v1/agent/service/maintenance/w?enable=true", (c) => c.agent.serviceMaintenance("w", true)],
	['PUT /v1/agent/check/register {"Name":"c"}', (c) => c.agent.registerCheck({ Name: "c" })],
	["PUT /v1/agent/check/deregister/c", (c) => c.agent.deregisterCheck("c")],
	["PUT /v1/agent/check/pass/c", (c) => c.agent.passCheck("c")],
	["PUT /v1/agent/check/warn/c", (c) => c.agent.warnCheck("c")],
	["PUT /v1/agent/check/fail/c", (c) => c.agent.failCheck("c")],
	[
		'PUT /v1/agent/check/update/c {"Status":"passing","Output":""}',
		(c) => c.agent.updateCheck("c", { status: "passing" }),
	],
	["PUT /v1/agent/maintenance?enable=false", (c) => c.agent.maintenance(false)],
	["PUT /v1/agent/reload", (c) => c.agent.reload()],
	["PUT /v1/agent/leave", (c) => c.agent.leave()],
	["GET /v1/catalog/datacenters", (c) => c.catalog.datacenters()],
	["GET /v1/catalog/nodes", (c) => c.catalog.nodes()],
	["GET /v1/catalog/services", (c) => c.catalog.services()],
	["GET /v1/catalog/service/w", (c) => c.catalog.service("w")],
	["GET /v1/catalog/node/n", (c) => c.catalog.node("n")],
	['PUT /v1/catalog/register {"Node":"n","Address":"a"}', (c) => c.catalog.register({ Node: "n", Address: "a" })],
	['PUT /v1/catalog/deregister {"Node":"n"}', (c) => c.catalog.deregister({ Node: "n" })],
	["GET /v1/health/node/n", (c) => c.health.node("n")],
	["GET /v1/health/checks/w", (c) => c.health.checks("w")],
	["GET /v1/health/service/w", (c) => c.health.service("w")],
	["GET /v1/health/state/any", (c) => c.health.state("any")],
	["GET /v1/kv/a", (c) => c.kv.get("a"), []],
	["PUT /v1/kv/a v", (c) => c.kv.put("a", "v")],
	["DELETE /v1/kv/a", (c) => c.kv.delete("a")],
	["GET /v1/coordinate/nodes", (c) => c.coordinate.nodes()],
	["GET /v1/coordinate/node/n", (c) => c.coordinate.node("n")],
	["GET /v1/coordinate/datacenters", (c) => c.coordinate.datacenters()],
	["PUT /v1/event/fire/e", (c) => c.event.fire("e")],
	["GET /v1/event/list", (c) => c.event.list()],
	["PUT /v1/session/create {}", (c) => c.session.create(), {}],
	["PUT /v1/session/destroy/s", (c) => c.session.destroy("s")],
	["PUT /v1/session/renew/s", (c) => c.session.renew("s"), []],
	["GET /v1/session/info/s", (c) => c.session.info("s"), []],
	["GET /v1/session/node/n", (c) => c.session.node("n")],
	["GET /v1/session/list", (c) => c.session.list()],
	['POST /v1/query {"Service":{"Service":"w"}}', (c) => c.preparedQuery.create({ Service: { Service: "w" } }), {}],
	["GET /v1/query", (c) => c.preparedQuery.list()],
	["GET /v1/query/q", (c) => c.preparedQuery.get("q"), []],
	["GET /v1/query/q/execute", (c) => c.preparedQuery.execute("q")],
	["DELETE /v1/query/q", (c) => c.preparedQuery.delete("q")],
	["PUT /v1/snapshot x", (c) => c.snapshot.restore(Buffer.from("x"))],
	["GET /v1/status/leader", (c) => c.status.leader()],
	["GET /v1/status/peers", (c) => c.status.peers()],
];

let reply: unknown;
let status = 200;
let seen = "";
const server = createServer((request, response) => {
	let body = "";
	request.setEncoding("utf8").on("data", (chunk: string) => {
		body += chunk;
	});
	request.on("end", () => {
		seen = `${request.method} ${request.url}${body === "" ? "" : ` ${body}`}`;
		response.writeHead(status, { "X-Consul-Default-Acl-Policy": "allow" }).end(JSON.stringify(reply));
	});
});
let client: Client;
beforeAll(async () => {
	await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
	client = createClient({ address: `127.0.0.1:${(server.address() as AddressInfo).port}` });
});
afterAll(() => {
	client.close();
	server.close();
});

test.each([...cases, ...others].map(([request, call, given = null, code = 200]) => ({ request, call, given, code })))(
	"$request",
	async ({ request, call, given, code }) => {
		reply = given;
		status = code;
		await call(client);
		expect(seen).toBe(request);
	},
);

/** Endpoints of the agent for which the client has no method, each with the reason. */
const untyped = new Set([
	"GET /v1/openapi.json",
	// The same as GET /v1/connect/ca/roots.
	"GET /v1/agent/connect/ca/roots",
	// This disco-only endpoint is for scripts with many services. A client calls registerService for each service.
	"PUT /v1/agent/services/register",
	// The service mesh is out of scope, so the agent returns empty lists.
	"GET /v1/catalog/connect/",
	"GET /v1/catalog/gateway-services/",
	"GET /v1/health/connect/",
	"GET /v1/health/ingress/",
	"GET /v1/internal/ui/service-topology/",
	"GET /v1/internal/ui/gateway-services-nodes/",
	"GET /v1/internal/ui/gateway-intentions/",
	// This forwards the web UI's queries to the metrics server, which a client can query directly.
	"GET /v1/internal/ui/metrics-proxy/",
]);

test("every endpoint of the agent has a typed method", () => {
	// The list of routes needs no other options.
	const table = createRoutes({ config: {}, clock: nodeClock } as unknown as HttpServerOptions);
	const described = table.flatMap(({ path, about = {} }) => Object.keys(about).map((method) => `${method} ${path}`));
	const operations = described.filter((name) => !untyped.has(name));
	const requests = [...cases, ...others].map(
		([request]) => request.split(" ").slice(0, 2).join(" ").split("?")[0] ?? "",
	);

	const missing = operations.filter((name) => {
		const [method = "", path = ""] = name.split(" ");
		return !requests.some((request) => {
			const [sent = "", target = ""] = request.split(" ");
			const fits = path.endsWith("/") ? target.startsWith(path) && target !== path : target === path;
			return fits && (sent === method || sameAs(method) === sent);
		});
	});

	expect(missing).toEqual([]);
});

/** Returns the method that the client sends for endpoints that accept two. */
function sameAs(method: string): string {
	return method === "POST" ? "PUT" : method === "HEAD" ? "GET" : method;
}
