import { expect, it } from "vitest";
import type { ClusterStage } from "../../protocol/api/index.ts";
import type { Identity } from "../enrollment/identity/index.ts";
import { aclConfig } from "./acl.ts";
import { aclWithIdentity, tlsWithIdentity, withIdentity } from "./identity.ts";
import type { Fragment } from "./keys.ts";
import { tlsConfig } from "./tls.ts";

const silent = () => {};

/** Returns the settings of an agent whose identity files are in the given cluster stage. */
function settings(stage: ClusterStage | undefined, given: Fragment = {}) {
	const identity = {
		...({ format: 1, kind: "client", datacenter: "dc1", domain: "consul", node: "n1", nodeId: "id" } as const),
		authorities: ["ca"],
		certificate: "cert",
		privateKey: "key",
		gossipKey: "gossip",
		join: [],
		servers: [],
		tokens: { agent: "agent-secret", dns: "dns-secret" },
		...(stage === undefined ? {} : { stage }),
	} satisfies Identity;
	const merged = withIdentity(given, identity, silent);
	const { internalRpc: tls } = tlsWithIdentity(tlsConfig(merged, silent), identity);
	const acl = aclWithIdentity(aclConfig(merged, silent), identity, given.acl);

	return {
		tls: [tls.verifyOutgoing, tls.verifyIncoming],
		gossip: [merged.encrypt_verify_outgoing, merged.encrypt_verify_incoming],
		acl: acl.enabled ? (acl.countsOnly === true ? "counts" : acl.defaultPolicy) : "off",
		token: acl.tokens.agent,
	};
}

it.each<[ClusterStage | undefined, ReturnType<typeof settings>]>([
	["offered", { tls: [false, false], gossip: [false, false], acl: "off", token: "" }],
	["joined", { tls: [false, false], gossip: [false, false], acl: "off", token: "" }],
	["used", { tls: [true, false], gossip: [true, false], acl: "off", token: "" }],
	["required", { tls: [true, true], gossip: [true, true], acl: "off", token: "" }],
	["counted", { tls: [true, true], gossip: [true, true], acl: "counts", token: "agent-secret" }],
	["enforced", { tls: [true, true], gossip: [true, true], acl: "deny", token: "agent-secret" }],
	[undefined, { tls: [true, true], gossip: [undefined, undefined], acl: "deny", token: "agent-secret" }],
])("stage %s", (stage, wanted) => {
	expect(settings(stage)).toEqual(wanted);
});

it("turns access control on although the files turn it off, and never weakens what they protect", () => {
	expect(settings("counted", { acl: { enabled: false } }).acl).toBe("counts");
	expect(settings("enforced", { acl: { enabled: true, default_policy: "allow" } }).acl).toBe("deny");
	expect(settings("counted", { acl: { enabled: true, default_policy: "deny" } }).acl).toBe("deny");
	expect(settings("joined", { acl: { enabled: true, default_policy: "deny" } }).acl).toBe("deny");
	expect(settings("joined", { encrypt: "gossip" }).gossip).toEqual([undefined, undefined]);
	const verified = { tls: { internal_rpc: { verify_outgoing: true, ca_file: "ca.pem" } } };
	expect(settings("offered", verified).tls).toEqual([true, false]);
});

it("keeps the server port closed if the configuration has certificates, but verifies nothing", () => {
	const defaults = { ca_file: "ca.pem", cert_file: "api.pem", key_file: "api.key" };
	expect(settings(undefined, { tls: { defaults } }).tls).toEqual([true, true]);
	expect(settings(undefined, { tls: { defaults: { ca_file: "ca.pem" } } }).tls).toEqual([true, true]);
	expect(settings(undefined, { tls: { defaults: { ...defaults, verify_outgoing: true } } }).tls).toEqual([true, false]);
});
