import { expect, it } from "vitest";
import type { AclObject, Kind } from "../../api/access.ts";
import { buildAclObject, buildFields, describeGrants, parseExplainRequest } from "./grants.ts";

const links = {
	policies: [
		{ ID: "1", Name: "web" },
		{ ID: "2", Name: "base" },
	],
	roles: [{ ID: "3", Name: "deploy" }],
};

const changed = (kind: Kind, object: AclObject | undefined, values = {}) => {
	const initial = buildFields(kind, { object, ...links }).map(({ name, initial: text = "" }) => [name, text]);
	return buildAclObject(kind, { ...Object.fromEntries(initial), ...values }, object);
};

const token: AclObject = {
	AccessorID: "a",
	Description: "web servers",
	Policies: [{ Name: "web" }],
	Roles: [{ Name: "deploy" }],
	ServiceIdentities: [{ ServiceName: "api", Datacenters: ["dc2"] }, { ServiceName: "web" }],
	NodeIdentities: [{ NodeName: "n:1", Datacenter: "dc1" }],
	TemplatedPolicies: [{ TemplateName: "builtin/dns" }],
};

it("keeps what was not changed", () => {
	expect(changed("token", token)).toEqual(token);
	expect(changed("role", { ...token, Name: "r" })).toEqual({ ...token, Name: "r" });
	const policy = { ID: "1", Name: "p", Description: "", Rules: 'key "a" { policy = "read" }\n', Datacenters: ["dc1"] };
	expect(changed("policy", policy)).toEqual(policy);
});

it("makes a token that ends", () => {
	const values = { description: "ci", policies: "web,base", ttl: "24h", local: "on" };
	expect(changed("token", undefined, values)).toEqual({
		Description: "ci",
		Policies: [{ Name: "web" }, { Name: "base" }],
		Roles: [],
		ServiceIdentities: [],
		NodeIdentities: [],
		ExpirationTTL: "24h",
		Local: true,
	});
});

it("says in words what a token may do", () => {
	expect(describeGrants(token)).toBe(
		"role deploy; policy web; service api, web; node n:1; built-in policy builtin/dns",
	);
});

it.each([
	["put /v1/kv/app/color", { Method: "PUT", Path: "/v1/kv/app/color" }],
	["GET http://agent:8500/v1/kv/a", { Method: "GET", Path: "http://agent:8500/v1/kv/a" }],
	[
		" key:write  app/db operator:read service:write web",
		{
			Permissions: [
				{ Permission: "key:write", Name: "app/db" },
				{ Permission: "operator:read" },
				{ Permission: "service:write", Name: "web" },
			],
		},
	],
])("understands %s", (text, question) => {
	expect(parseExplainRequest(text)).toEqual(question);
});
