import { expect, it } from "vitest";
import type { Identity } from "../enrollment/identity/index.ts";
import { loadAgentConfig } from "./load-config.ts";
import { securityWarnings } from "./security-warnings.ts";

function load(text: string) {
	const config = loadAgentConfig(["-dev", "-hcl", text], { hostName: "here", env: {}, addresses: ["127.0.0.1"] });
	if (config === undefined) throw new Error("the arguments asked for help");
	return config;
}

it("warns that a default policy denies nothing while access control is off", () => {
	expect(load('acl { default_policy = "deny" }').warnings).toEqual([expect.stringContaining("set acl.enabled = true")]);
	expect(load('acl { enabled = true default_policy = "deny" }').warnings).toEqual([]);
});

it("warns if a server of a secure cluster does not verify other agents", () => {
	const warnings = (more: string) => {
		const config = load(`tls { internal_rpc { ca_file = "a" cert_file = "b" key_file = "c" ${more} } }`);
		return securityWarnings({ ...config, identity: { kind: "server" } as Identity });
	};
	expect(warnings("verify_outgoing = true")).toEqual([
		expect.stringContaining("the server port accepts unauthenticated connections"),
	]);
	expect(warnings("verify_incoming = true")).toEqual([]);
});
