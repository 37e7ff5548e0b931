// The rules that only compare a call with a few permissions.
import { expect, test } from "vitest";
import { aclRules } from "./acl-rules.ts";
import { agentsRules } from "./agents-rules.ts";
import { enrollmentRules } from "./enrollment-rules.ts";
import { coordinateRules, eventRules } from "./gossip-rules.ts";
import { caRules, operatorRules, snapshotRules, statusRules } from "./operator-rules.ts";
import { decide, neededBy, requesterWith, runStep } from "./testing/rule-steps.ts";

const admissions = [
	{ accessorIds: ["removed"], isRemoved: true },
	{ accessorIds: ["machine"], isRemoved: false },
];
const state = {
	enrollment: { admissions: () => admissions },
	catalogRecords: { service: (_: string, id: string) => (id === "web-1" ? { id, service: "web" } : undefined) },
};
const families: Record<string, Record<string, object>> = {
	acl: aclRules,
	agents: agentsRules,
	enrollment: enrollmentRules,
	coordinate: coordinateRules,
	event: eventRules,
	operator: operatorRules,
	snapshot: snapshotRules,
	status: statusRules,
	authority: caRules,
};

const needs: [family: string, methods: string, grants: string, argument?: unknown][] = [
	["acl", "policy policies role roles token tokens authMethod authMethods bindingRule bindingRules uses", "acl:read"],
	["acl", "expandedToken", "acl:read", "another"],
	["acl", "setPolicy deletePolicy setRole deleteRole setToken cloneToken deleteToken", "acl:write"],
	["acl", "setAuthMethod deleteAuthMethod setBindingRule deleteBindingRule", "acl:write"],
	["agents", "take report", "node:write:n1", "n1"],
	[
		"enrollment",
		"createToken deleteToken admitConsul changeStage rotateAuthority replaceRoutesKey remove",
		"acl:write",
	],
	["enrollment", "tokens", "acl:read"],
	["enrollment", "agents stage authority", "operator:read"],
	["enrollment", "follow", "node:write:n1", { node: "n1" }],
	["enrollment", "gossipKey", "node:write:n1", "n1"],
	["enrollment", "createGossipKey", "keyring:write"],
	["coordinate", "update", "node:write:n1", { node: "n1" }],
	["coordinate", "node", "node:read:n1", "n1"],
	["event", "fire", "event:write:deploy", { name: "deploy" }],
	["operator", "keyring", "keyring:read", { operation: "list-keys" }],
	["operator", "keyring", "keyring:write", { operation: "remove-key" }],
	["operator", "raftConfiguration autopilotConfiguration autopilotHealth usage", "operator:read"],
	["operator", "removePeer transferLeadership setAutopilotConfiguration", "operator:write"],
	["snapshot", "save restore", "acl:write"],
	["authority", "signService", "service:write:web", { service: "web" }],
	["authority", "signAgent", "node:write:n1", { node: "n1" }],
];

test.each(needs)("%s: %s need %s", (family, methods, grants, argument = {}) => {
	for (const method of methods.split(" "))
		expect(neededBy(families[family]?.[method] ?? {}, grants, [argument], { state }), method).toBe(grants);
});

test("only these methods need no permission", () => {
	const exempt = Object.entries(families).flatMap(([family, rules]) =>
		Object.entries(rules).flatMap(([method, rule]) => ("exemptBecause" in rule ? `${family}.${method}` : [])),
	);
	expect(exempt.join(" ")).toBe(
		"acl.bootstrap acl.replication acl.ownToken acl.login acl.logout acl.reportUses enrollment.admit " +
			"coordinate.datacenters coordinate.sortNear event.receive status.leader status.peers authority.roots",
	);
});

test.each([
	["", "node:write:n1"],
	["web-1", "service:write:web"],
	["unknown", ""],
])("a remote action on the service %j needs %j", (serviceId, grants) => {
	expect(neededBy(agentsRules.act, grants, ["n1", { serviceId }], { state })).toBe(grants);
});

test("only acl:write, or the token itself, sees a token's secret", () => {
	const token = { accessorId: "b", secretId: "secret" };
	const shown = (grants: string, rule: object, value: unknown, accessorId?: string) =>
		runStep(rule, "redact", requesterWith(grants), { index: 7, value }, accessorId);

	for (const [grants, visible] of [
		["acl:read", { accessorId: "b", secretId: "<hidden>" }],
		["acl:write", token],
	] as const) {
		expect(shown(grants, aclRules.token, token)).toEqual({ index: 7, value: visible });
		expect(shown(grants, aclRules.tokens, [token])).toEqual({ index: 7, value: [visible] });
		expect(shown(grants, aclRules.expandedToken, { token }, "b")).toEqual({ index: 7, value: { token: visible } });
	}
	for (const rule of [aclRules.token, aclRules.expandedToken])
		expect(shown("", rule, undefined, "b")).toEqual({ index: 7 });

	expect(decide(aclRules.expandedToken, requesterWith(""), undefined)).toBe("allowed");
	expect(shown("", aclRules.expandedToken, { token })).toEqual({ index: 7, value: { token } });
});

test.each([
	["machine", "node:read", "allowed"],
	["machine", "", "PERMISSION_DENIED"],
	["removed", "node:read", "PERMISSION_DENIED"],
	["other", "node:read", "PERMISSION_DENIED"],
])("the token %s with %j reads the servers without operator:read: %s", (accessorId, grants, outcome) => {
	const requester = requesterWith(grants, { state }, { accessorId });
	expect(decide(operatorRules.raftConfiguration, requester)).toBe(outcome);
	expect(decide(operatorRules.autopilotHealth, requester)).toBe(outcome);
});

test("a lost server lists only the services that the token may read", () => {
	const shown = (health: object) =>
		runStep(operatorRules.autopilotHealth, "redact", requesterWith("service:read:web"), health);
	expect(shown({ lostServers: [{ services: ["db", "web"] }] })).toEqual({ lostServers: [{ services: ["web"] }] });
	expect(shown({ healthy: true })).toEqual({ healthy: true });
});

test.each([
	["coordinates", coordinateRules.nodes, { node: "open" }, { node: "hidden" }],
	["events", eventRules.list, { name: "open" }, { name: "hidden" }],
])("the list of %s has only what the token may read", async (_, rule, open, hidden) => {
	const shown = (value: object[], hasToken = true) =>
		runStep(rule, "redact", requesterWith("node:read:open event:read:open", {}, { hasToken }), { value });

	expect(await shown([open])).toEqual({ value: [open] });
	expect(await shown([hidden, open])).toEqual({ value: [open], filteredByAcls: true });
	expect(await shown([hidden, open], false)).toEqual({ value: [open] });
});
