import { describe, expect, it } from "vitest";
import { loadAgentConfig } from "./load-config.ts";

const load = (text: string) => {
	const config = loadAgentConfig(["-dev", "-hcl", text], { hostName: "here", env: {}, addresses: ["127.0.0.1"] });
	if (config === undefined) throw new Error("the arguments asked for help");
	return config;
};

describe("the block acl", () => {
	it("has the defaults of Consul", () => {
		expect(load("").acl).toEqual({
			enabled: false,
			defaultPolicy: "allow",
			downPolicy: "extend-cache",
			tokenTtlMs: 30_000,
			policyTtlMs: 30_000,
			roleTtlMs: 30_000,
			tokenPersistence: false,
			tokenReplication: false,
			keyListPolicy: false,
			tokens: {
				initialManagement: "",
				agentRecovery: "",
				default: "",
				agent: "",
				replication: "",
				configFileServiceRegistration: "",
				dns: "",
			},
		});
	});

	it("reads every key, also by its older name", () => {
		const { acl } = load(`
			acl {
				default_policy = "deny" down_policy = "async-cache" token_ttl = "1s" policy_ttl = "2s" role_ttl = "3s"
				enable_token_persistence = true enable_key_list_policy = true
				tokens { agent = "a" dns = "b" config_file_service_registration = "c" master = "d" agent_master = "e" }
			}
			acl_replication_token = "f" acl_token = "g" enable_acl_replication = true`);
		expect(acl).toEqual({
			enabled: false,
			defaultPolicy: "deny",
			downPolicy: "async-cache",
			tokenTtlMs: 1000,
			policyTtlMs: 2000,
			roleTtlMs: 3000,
			tokenPersistence: true,
			tokenReplication: true,
			keyListPolicy: true,
			tokens: {
				initialManagement: "d",
				agentRecovery: "e",
				default: "g",
				agent: "a",
				replication: "f",
				configFileServiceRegistration: "c",
				dns: "b",
			},
		});
	});

	it("refuses unknown policies", () => {
		expect(() => load('acl { default_policy = "maybe" }')).toThrow(
			'acl.default_policy: "maybe" is unknown; use allow or deny',
		);
		expect(() => load('acl { down_policy = "maybe" }')).toThrow(
			'acl.down_policy: "maybe" is unknown; use allow, deny, extend-cache or async-cache',
		);
	});

	it("warns about a management token that is easy to guess, without showing it", () => {
		const { warnings } = load('acl { tokens { initial_management = "root" } }');
		expect(warnings).toEqual([expect.stringContaining("acl.tokens.initial_management: the token is not a UUID")]);
		expect(warnings.join()).not.toContain("root");
	});
});
