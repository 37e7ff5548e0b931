import { expect, it } from "vitest";
import { apiVersion, version } from "../../../lib/version.ts";
import { loadAgentConfig, type RuntimeConfig } from "../../config/index.ts";
import { createSelfMember, nodeIdentity } from "./node-entry.ts";

function load(...args: string[]): RuntimeConfig {
	const config = loadAgentConfig(["-dev", "-node=n1", ...args], { hostName: "machine", env: {}, addresses: [] });
	if (config === undefined) throw new Error("help was asked for");
	return config;
}

it("the catalog has the node's locality, and the version that Consul's clients look for", () => {
	const config = load("-hcl", 'locality { region = "eu" zone = "a" } node_meta { rack = "r1" }');
	expect(nodeIdentity(config, "id")).toMatchObject({
		node: "n1",
		meta: { rack: "r1", "consul-network-segment": "", "consul-version": apiVersion },
		locality: { region: "eu", zone: "a" },
	});
	expect(nodeIdentity(load(), "id")).not.toHaveProperty("locality");
});

it("a member shows both versions in a tag that Consul cuts at the first colon", () => {
	expect(createSelfMember(load(), "id").tags["build"]).toBe(`${apiVersion}:${version}:disco`);
});
