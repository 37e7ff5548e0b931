import { expect, test } from "vitest";
import { toBalancerTurn } from "../../../datacenter/index.ts";
import { read, registration, serviceContent, startServer, write } from "../../../datacenter/testing/test-server.ts";
import { compilePermissions, parsePolicy } from "../../policy/index.ts";
import { Requester, type RuleDependencies } from "./requester.ts";
import { toolRules } from "./tool-rules.ts";

test("the programs that read keys reveal no other keys, services and nodes", async () => {
	const { endpoints, store } = await startServer();
	await endpoints.catalog.register(registration("n2", { address: "10.0.0.9", service: serviceContent("shop") }), write);
	const reader = (key: string) => ({ Address: "10.0.0.9", Request: `/v1/kv/${key}`, Use: { Kind: "key", Name: key } });
	const Clients = [reader("app/a"), reader("app/secret")];
	await endpoints.tools.report("n1", JSON.stringify({ Clients }), write);

	const subject = { Kind: "prefix", Name: "app/" } as const;
	const result = await endpoints.tools.consumers(subject, read);
	expect(result.value).toMatchObject([{ Host: "n2", Service: "shop" }, { Request: "/v1/kv/app/secret" }]);

	const rules =
		'key_prefix "app/" { policy = "read" } key "app/secret" { policy = "deny" } node "n1" { policy = "read" }';
	const permissions = compilePermissions([parsePolicy(rules, "test")], "deny");
	const by = new Requester({ accessorId: "", permissions }, true, { state: store } as RuleDependencies);
	const { consumers } = toolRules;
	if (!("redact" in consumers) || consumers.redact === undefined)
		throw new Error("the rule shows a part of the answer");

	expect(await consumers.redact(by, result, subject, read)).toMatchObject({
		filteredByAcls: true,
		value: [{ Request: "/v1/kv/app/a", Host: "10.0.0.9", Service: "" }],
	});
});

test("a balancer's routes reveal no other services and nodes", async () => {
	const { endpoints, store } = await startServer();
	const route = (Service: string, Node: string) => ({ Service, Instances: [{ Node }] });
	const Tools = [{ Name: "disco-template", Routes: [route("shop", "n1"), route("secret", "n1"), route("shop", "n2")] }];
	await endpoints.tools.report("n1", JSON.stringify({ Tools }), write);
	const rules = 'agent "n1" { policy = "read" } node "n1" { policy = "read" } service "shop" { policy = "read" }';
	const permissions = compilePermissions([parsePolicy(rules, "test")], "deny");
	const by = new Requester({ accessorId: "", permissions }, true, { state: store } as RuleDependencies);
	const { list } = toolRules;
	if (!("redact" in list) || list.redact === undefined) throw new Error("the rule shows a part of the answer");
	expect(await list.redact(by, await endpoints.tools.list(read), read)).toMatchObject({
		filteredByAcls: true,
		value: [{ Routes: [route("shop", "n1")] }],
	});
});

test("a registrator's containers are shown only for projects whose deployments the token may read", async () => {
	const { endpoints, store } = await startServer();
	const Tools = [{ Name: "disco-registrator", Containers: [{ Project: "shop" }, { Project: "secret" }] }];
	await endpoints.tools.report("n1", JSON.stringify({ Tools }), write);

	const rules = 'agent "n1" { policy = "read" } key_prefix "disco/routes/state/deploy/shop/" { policy = "read" }';
	const permissions = compilePermissions([parsePolicy(rules, "test")], "deny");
	const by = new Requester({ accessorId: "", permissions }, true, { state: store } as RuleDependencies);
	const { list } = toolRules;
	if (!("redact" in list) || list.redact === undefined) throw new Error("the rule shows a part of the answer");

	const shown = await list.redact(by, await endpoints.tools.list(read), read);
	expect(shown).toMatchObject({ value: [{ Containers: [{ Project: "shop" }] }] });
	expect(shown).not.toMatchObject({ filteredByAcls: true });
});

test("the token of a machine sees the state of all tools, but nothing about their files", async () => {
	const { endpoints } = await startServer();
	const Files = [{ Name: "secret", State: "failed", Diff: "secret", Uses: [{ Kind: "key", Name: "secret" }] }];
	await endpoints.tools.report("n1", JSON.stringify({ Tools: [{ Name: "disco-template", Files }] }), write);

	const permissions = compilePermissions([parsePolicy('node_prefix "" { policy = "read" }', "test")], "deny");
	const state = { enrollment: { admissions: () => [{ accessorIds: ["machine"], isRemoved: false }] } };
	const { list } = toolRules;

	const seenBy = async (accessorId: string) => {
		if (!("redact" in list) || list.redact === undefined) throw new Error("the rule shows a part of the answer");
		const by = new Requester({ accessorId, permissions }, true, { state } as unknown as RuleDependencies);
		return list.redact(by, await endpoints.tools.list(read), read);
	};

	const result = await seenBy("machine");
	expect(result).toMatchObject({ value: [{ Files: [{ State: "failed" }] }] });
	expect(JSON.stringify(result)).not.toMatch(/secret|filteredByAcls/);
	expect(await seenBy("other")).toMatchObject({ value: [], filteredByAcls: true });
});

test("the request log reveals no other services, nodes and proxies", async () => {
	const {
		endpoints: { tools },
		store,
	} = await startServer();
	const question = { Address: "", Route: "", After: "", Follow: false, Limit: 10 };
	const turn = tools.balancerTurn("n1", { Balancer: "b" }, { ...read, maxWaitMs: 5_000 });
	const result = tools.requests(question, read);
	const Log = {
		TrustedProxies: ["10.0.0.1"],
		Requests: ["shop", "secret", ""].map((Service) => ({ Service, Instance: "web@n2" })),
	};

	await tools.balancerTurn("n1", toBalancerTurn({ Balancer: "b", Question: (await turn).value?.ID ?? 0, Log }), {
		...read,
		signal: AbortSignal.abort(),
	});

	const permissions = compilePermissions([parsePolicy('service "shop" { policy = "read" }', "test")], "deny");
	const by = new Requester({ accessorId: "", permissions }, true, { state: store } as RuleDependencies);
	const { requests } = toolRules;
	if (!("redact" in requests) || requests.redact === undefined) throw new Error("the rule shows a part of the answer");

	const shown = await requests.redact(by, await result, question, read);
	expect(shown).toMatchObject({ filteredByAcls: true, value: { Requests: [{ Service: "shop", Instance: "web" }] } });
	expect(JSON.stringify(shown)).not.toMatch(/n1|n2|10\.0/);
});

test("the traffic reveals no other services and nodes", async () => {
	const { store } = await startServer();
	const Traffic = [
		{ Service: "shop" },
		{ Service: "secret" },
		{ Service: "shop", Instances: [{ Node: "n2" }] },
		{ Service: "shop", History: { Instances: [{ Name: "web@n2" }] } },
	];
	const Routes = toBalancerTurn({ Balancer: "b", Log: { Traffic } }).Log?.Traffic ?? [];
	const result = {
		value: { Balancers: [{ Node: "n1", Routes }], Silent: ["n2"] },
		index: 1,
		knownLeader: true,
		lastContactMs: 0,
	};

	const permissions = compilePermissions([parsePolicy('service "shop" { policy = "read" }', "test")], "deny");
	const by = new Requester({ accessorId: "", permissions }, true, { state: store } as RuleDependencies);
	const { traffic } = toolRules;
	if (!("redact" in traffic) || traffic.redact === undefined) throw new Error("the rule shows a part of the answer");
	const shown = await traffic.redact(by, result, { Routes: ["a"], Services: [], View: "counts" }, read);

	expect(shown).toMatchObject({ filteredByAcls: true, value: { Balancers: [{ Routes: [{ Service: "shop" }] }] } });
	expect(JSON.stringify(shown)).not.toMatch(/n1|n2|secret/);
});
