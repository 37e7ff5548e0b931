import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
	compilePermissions,
	explainNeed,
	formatRule,
	type Need,
	nodeIdentityRules,
	type Permissions,
	type Policy,
	parsePolicy,
	serviceIdentityRules,
	smallestPolicy,
} from "../../agent/security/policy/index.ts";
import * as random from "../../agent/security/policy/testing/random-policies.ts";
import { newHost } from "../support/addresses.ts";
import { consulProgram, type DevAgent, startDevAgent } from "../support/dev-agents.ts";

// The real Consul evaluates random policies, and its decisions must match those of agent/security/policy. It must also
// allow everything with the smallest policy.

const consul = consulProgram();

const numRuns = process.env["DISCO_EXPLORE"] === undefined ? 60 : 500;
const seed = Number(process.env["PROPERTY_SEED"] ?? 1);
const management = "8f1c2b1e-5a0e-4b5c-9d6f-2f0d5a3b7c11";

/** Maximum number of permission checks in one request to Consul. */
const questionsMax = 64;

interface Question {
	readonly Resource: string;
	readonly Access: string;
	readonly Segment: string;
}

/** A Consul agent with ACLs, which serves as the reference. */
interface Judge {
	/** Returns the policy's ID, or undefined if Consul rejects the rules. */
	addPolicy(rules: string): Promise<string | undefined>;
	/** Returns the secret of a new token. */
	addToken(permissions: object): Promise<string>;
	allows(token: string, questions: readonly Question[]): Promise<readonly boolean[]>;
	stop(): Promise<void>;
}

async function startJudge(host: string, defaultPolicy: "allow" | "deny"): Promise<Judge> {
	const acl = { enabled: true, default_policy: defaultPolicy, tokens: { initial_management: management } };
	const settings = [
		"-node=n1",
		"-dns-port=-1",
		"-grpc-port=-1",
		"-hcl",
		`acl = ${JSON.stringify(acl).replaceAll(":", "=")}`,
	];
	const agent: DevAgent = await startDevAgent([consul], host, settings);
	const send = (method: string, path: string, body: unknown, token = management) =>
		fetch(`http://${agent.address}${path}`, {
			method,
			body: JSON.stringify(body),
			headers: { "X-Consul-Token": token },
		});

	const created = async (path: string, body: object): Promise<Record<string, string>> => {
		const response = await send("PUT", path, body);
		if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
		return (await response.json()) as Record<string, string>;
	};

	// Each policy needs a unique name, because Consul caches parsed policies by name and text, and mutates them when it
	// merges service rules.
	let number = 0;

	return {
		async addPolicy(rules) {
			const response = await send("PUT", "/v1/acl/policy", { Name: `policy-${++number}`, Rules: rules });
			return response.ok ? ((await response.json()) as { readonly ID: string }).ID : undefined;
		},
		addToken: async (permissions) => (await created("/v1/acl/token", permissions))["SecretID"] ?? "",
		async allows(token, questions) {
			const response = await send("POST", "/v1/internal/acl/authorize", questions, token);
			if (!response.ok) throw new Error(await response.text());
			return ((await response.json()) as readonly { readonly Allow: boolean }[]).map(({ Allow }) => Allow);
		},
		stop: () => agent.stop(),
	};
}

function questionOf({ permission, name }: Need): Question {
	if (permission === "tree") return { Resource: "key", Access: "write-prefix", Segment: name };
	return { Resource: permission.resource, Access: permission.access, Segment: name };
}

describe("decisions of the real Consul", () => {
	const judges: Partial<Record<"allow" | "deny", Judge>> = {};
	beforeAll(async () => {
		judges.deny = await startJudge(newHost(), "deny");
		judges.allow = await startJudge(newHost(), "allow");
	});
	afterAll(() => Promise.all(Object.values(judges).map((judge) => judge.stop())));

	const judgeOf = (defaultPolicy: "allow" | "deny"): Judge => {
		const judge = judges[defaultPolicy];
		if (judge === undefined) throw new Error("Consul was not started");
		return judge;
	};

	it("are the same for random policies, and the smallest policy allows what was denied", async () => {
		const request = random.request.map(({ name, ...permission }) => ({ permission, name }));
		const tree = random.treePrefix.map((name) => ({ permission: "tree" as const, name }));
		const requests = fc.array(fc.oneof({ weight: 6, arbitrary: request }, tree), {
			minLength: 20,
			maxLength: questionsMax,
		});
		const property = fc.asyncProperty(
			random.policyTexts,
			random.defaultPolicy,
			requests,
			async (texts, defaultPolicy, needs) => {
				const judge = judgeOf(defaultPolicy);
				const policies = texts.map((text) => parsePolicy(text, ""));
				const permissions = compilePermissions(policies, defaultPolicy);
				const explained = needs.map((need) => ({ need, ...explainNeed(permissions, need) }));
				const linked = await Promise.all(texts.map(async (text) => ({ ID: await judge.addPolicy(text) })));
				const token = await judge.addToken({ Policies: linked });
				expect(await judge.allows(token, needs.map(questionOf))).toEqual(explained.map(({ allowed }) => allowed));

				const possible = explained.filter(({ blocking }) => blocking.length === 0).map(({ need }) => need);
				const smallest = smallestPolicy(policies, defaultPolicy, possible).map((rule) => formatRule(rule));
				const more = await judge.addToken({
					Policies: [...linked, { ID: await judge.addPolicy(smallest.join("\n")) }],
				});
				expect(await judge.allows(more, possible.map(questionOf))).toEqual(possible.map(() => true));
			},
		);
		await fc.assert(property, { numRuns, seed });
	}, 600_000);

	it("are the same for every way to write rules", async () => {
		const judge = judgeOf("deny");
		for (const text of spellings) {
			const id = await judge.addPolicy(text);
			let policy: Policy | undefined;
			try {
				policy = parsePolicy(text, "");
			} catch {
				// Consul rejected it, as the next line expects.
			}
			expect(policy !== undefined, text).toBe(id !== undefined);
			if (policy === undefined) continue;
			await compareAll(
				judge,
				await judge.addToken({ Policies: [{ ID: id }] }),
				compilePermissions([policy], "deny"),
				text,
			);
		}
	});

	it("are the same for identities", async () => {
		const judge = judgeOf("deny");
		const service = await judge.addToken({ ServiceIdentities: [{ ServiceName: "a" }] });
		await compareAll(
			judge,
			service,
			compilePermissions([parsePolicy(serviceIdentityRules("a"), "")], "deny"),
			"service",
		);
		const node = await judge.addToken({ NodeIdentities: [{ NodeName: "a", Datacenter: "dc1" }] });
		await compareAll(judge, node, compilePermissions([parsePolicy(nodeIdentityRules("a"), "")], "deny"), "node");
	});
});

/** Compares the decisions for every resource, with the names in `spellings`. */
async function compareAll(judge: Judge, token: string, rights: Permissions, what: string): Promise<void> {
	const names = ["a", "b", "ab", "policy", "a-sidecar-proxy"];
	const permissions = ["key", "service", "node", "acl", "operator"] as const;
	const needs = permissions.flatMap((resource) =>
		(["read", "write"] as const).flatMap((access) => names.map((name) => ({ permission: { resource, access }, name }))),
	);
	const ours = needs.map(({ permission, name }) => rights.allows(permission, name));
	expect(await judge.allows(token, needs.map(questionOf)), what).toEqual(ours);
}

const spellings: readonly string[] = [
	'KEY "a" { Policy = "READ" }',
	'key_prefix = { "a" = { policy = "read" } }',
	'key_prefix { "a" { policy = "read" } b { policy = "write" } }',
	'key_prefix { policy = "read" }',
	'key "a" { policy = "read" policy = "write" }',
	'key "a" { policy = "read" } key "a" { policy = "deny" }',
	'key "a" { policy = "read", other = 3 }, key "b" { policy = "list" }',
	'key "a" { }',
	'key "a" { policy = "" }',
	'key "a" { policy = " read" }',
	'key "a" { policy = 1 }',
	'key "a" { policy = ["read"] }',
	'key "a" "b" { policy = "read" }',
	'key_prefix "a" = { policy = "read" }',
	'key = "read"',
	"key { }",
	'acl = "read"',
	'acl = ""',
	'acl = "list"',
	'acl = "deny" ACL = "write"',
	'acl { policy = "read" }',
	"operator = true",
	'service "a" { policy = "list" }',
	'service "a" { policy = "read" intentions = "no" }',
	'service "a" { intentions = "write" }',
	'unknown "a" { policy = "no" }',
	'mesh = "read" peering = "no"',
	'{"key_prefix": {"a": {"policy": "read"}}, "acl": null}',
	'{"key": [{"a": {"policy": "read"}}, {"b": [{"policy": "deny"}, {"policy": "write"}]}]}',
	'{"key": {"policy": "read"}}',
	'{"key": {"a": {"policy": "read",},}, "node": [],}',
	'{"key": {"a": "read"}}',
	'{"key": {"a": null}}',
	'{"key": {}, "node": []}',
	'# comment\n/* more */ node "a" { // end\r\n\tpolicy = "write"\r\n}',
	'key "a" { policy = "read"',
	"[]",
	" ",
];
