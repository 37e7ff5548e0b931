import { expect, test } from "vitest";
import type { Requester } from "./requester.ts";
import { requesterWith, runStep } from "./testing/rule-steps.ts";
import { txnRules } from "./txn-rules.ts";

// The node n1 runs web as `web-1`, and db as `db-1` and `db`.
const services = [
	{ id: "web-1", service: "web" },
	{ id: "db-1", service: "db" },
	{ id: "db", service: "db" },
];
const checks = [
	{ checkId: "web-alive", serviceId: "web-1", serviceName: "web" },
	{ checkId: "db-alive", serviceId: "db-1", serviceName: "db" },
	{ checkId: "disk", serviceId: "", serviceName: "" },
];
const state = {
	catalogRecords: {
		service: (node: string, id: string) => services.find((each) => node === "n1" && each.id === id.toLowerCase()),
		check: (node: string, id: string) => checks.find((each) => node === "n1" && each.checkId === id.toLowerCase()),
	},
	session: (id: string) => ({ value: id === "s1" ? { node: "n1" } : undefined }),
};

const kv = (verb: string) => ({ kind: "kv", verb, key: "k" });
const node = (verb: string) => ({ kind: "node", verb, node: { node: "n1" } });
const service = (verb: string, id: string, name = "web") => ({
	kind: "service",
	verb,
	node: "n1",
	service: { id, service: name },
});
const check = (verb: string, fields: object) => ({
	kind: "check",
	verb,
	node: "n1",
	check: { checkId: "new", name: "", serviceId: "web-1", serviceName: "web", ...fields },
});
const nodeCheck = { serviceId: "", serviceName: "" };

/** Runs a transaction that returns `results`, and reports which operations the rule has denied. */
async function transact(requester: Requester, operations: readonly object[], results: readonly object[] = []) {
	const run = (_: unknown, { denied }: { denied: Map<number, string> }) => ({ results, denied: [...denied.keys()] });
	return (await runStep(txnRules.run, "wrap", requester, run, operations, {})) as { denied: number[] };
}

const web = "service:write:web";
const db = "service:write:db";
const n1 = "node:write:n1";

test.each<[string, object, string]>([
	["get", kv("get"), ""],
	["get-tree", kv("get-tree"), ""],
	["get-or-empty", kv("get-or-empty"), ""],
	["set", kv("set"), "key:write:k"],
	["delete", kv("delete"), "key:write:k"],
	["check-not-exists", kv("check-not-exists"), "key:write:k"],
	["check-index", kv("check-index"), "key:read:k"],
	["check-session", kv("check-session"), "key:read:k"],
	["delete-tree", kv("delete-tree"), "tree:k"],
	["reading a node", node("get"), ""],
	["writing a node", node("set"), n1],
	["reading a service", service("get", "db-1"), ""],
	["a new service", service("set", "web-2"), web],
	["overwriting another service", service("set", "db-1"), `${web} ${db}`],
	["overwriting another service whose ID is the name", service("set", "", "db"), db],
	["deleting another service under one's own name", service("delete-cas", "db-1"), `${web} ${db}`],
	["deleting any service of one's own node", service("delete-cas", "db-1"), `${web} ${n1}`],
	["reading a check", check("get", { checkId: "db-alive" }), ""],
	["a node's check", check("set", nodeCheck), n1],
	["a new check", check("set", {}), web],
	["one's own check", check("set", { checkId: "web-alive" }), web],
	["a check of a service that does not exist yet", check("set", { serviceId: "web-2" }), web],
	["overwriting another service's check", check("set", { checkId: "db-alive" }), `${web} ${db}`],
	["overwriting it through its name", check("set", { checkId: "", name: "db-alive" }), `${web} ${db}`],
	["deleting another service's check", check("delete", { checkId: "db-alive" }), `${web} ${db}`],
	["a check on another service's ID", check("set", { serviceId: "db-1" }), `${web} ${db}`],
	["overwriting the node's check", check("set", { checkId: "disk" }), `${web} ${n1}`],
	["any check of one's own node", check("set", { checkId: "db-alive" }), `${web} ${n1}`],
	["a check for any service of one's own node", check("set", { serviceId: "db-1" }), `${web} ${n1}`],
	["ending a session", { kind: "session", verb: "delete", id: "s1" }, "session:write:n1"],
	["ending an unknown session", { kind: "session", verb: "delete", id: "s2" }, ""],
])("%s needs exactly its permissions", async (_, operation, grants) => {
	const denied = async (some: string) =>
		(await transact(requesterWith(some, { state }), [kv("get"), operation])).denied;

	expect(await denied(grants)).toEqual([]);
	for (const grant of grants.split(" ").filter(Boolean)) expect(await denied(grants.replace(grant, ""))).toEqual([1]);
});

test("permission on the node does not allow overwriting another service", async () => {
	const requester = requesterWith(`${web} ${n1}`, { state });
	expect((await transact(requester, [service("set", "db-1")])).denied).toEqual([0]);
});

test("a service without an ID overwrites the one whose ID is its name", async () => {
	const requester = requesterWith("service:write:db-1", { state });
	expect((await transact(requester, [service("set", "", "db-1")])).denied).toEqual([0]);
});

test("results that the token may not read are removed, and only a request with a token learns that", async () => {
	const resultsOf = (name: string) => [
		{ kind: "kv", record: { key: name } },
		{ kind: "node", record: { node: name } },
		{ kind: "service", record: { service: name } },
		{ kind: "check", record: { node: name, serviceName: "" } },
		{ kind: "check", record: { node: name === "open" ? "hidden" : "open", serviceName: name } },
	];
	const grants = "key:read:open node:read:open service:read:open";
	const [results, all] = [resultsOf("open"), [...resultsOf("hidden"), ...resultsOf("open")]];

	expect(await transact(requesterWith(grants), [], results)).toEqual({ results, denied: [] });
	expect(await transact(requesterWith(grants), [], all)).toEqual({ results, denied: [], filteredByAcls: true });
	expect(await transact(requesterWith(grants, {}, { hasToken: false }), [], all)).toEqual({ results, denied: [] });
});
