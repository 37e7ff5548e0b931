import { expect, it } from "vitest";
import { withoutPause } from "../../lib/async/steps.ts";
import { DiscoError } from "../../lib/errors.ts";
import { loadAgentConfig } from "../config/index.ts";
import type { RunningLocalAgent } from "../local/index.ts";
import { parseServiceRegistration } from "../registration/index.ts";
import { applyDefinitions, type Definitions, parseDefinitions } from "./definitions.ts";

function definitions(hcl: string): Definitions {
	const config = loadAgentConfig(["-dev", "-hcl", hcl], { hostName: "machine", env: {}, addresses: [] });
	if (config === undefined) throw new Error("help was asked for");
	return withoutPause(parseDefinitions(config, config.scriptChecks.file));
}

it("reads a service from a file like the same service in a request", () => {
	const { services } = definitions(`service {
		id = "web-1" name = "web" tags = ["a"] address = "10.0.0.1" port = 80 token = "t" enable_tag_override = true
		meta { a = "b" } tagged_addresses { wan { address = "198.18.0.1" port = 1 } } weights { passing = 2 }
		proxy { upstreams { destination_name = "db" local_bind_port = 1 } }
		connect { sidecar_service { port = 1 check { tcp = "x:1" interval = "90s" } } }
		check { http = "http://x" interval = "90s" header { a = ["b"] } tls_skip_verify = true notes = "n" }
		checks = [{ id = "own" ttl = "5s" token = "secret" }, { h2ping = "x:1" interval = "1s" h2ping_use_tls = false }]
	}`);
	const body = {
		ID: "web-1",
		Name: "web",
		Tags: ["a"],
		Address: "10.0.0.1",
		Port: 80,
		Token: "t",
		EnableTagOverride: true,
		Meta: { a: "b" },
		TaggedAddresses: { wan: { Address: "198.18.0.1", Port: 1 } },
		Weights: { Passing: 2, Warning: 1 },
		Proxy: { Upstreams: [{ DestinationName: "db", LocalBindPort: 1 }] },
		Connect: { SidecarService: { Port: 1, Checks: [{ TCP: "x:1", Interval: "90s" }] } },
		Checks: [
			{ HTTP: "http://x", Interval: "90s", Header: { a: ["b"] }, TLSSkipVerify: true, Notes: "n" },
			{ CheckID: "own", TTL: "5s", Token: "secret" },
			{ H2PING: "x:1", Interval: "1s", H2PingUseTLS: false },
		],
	};
	const rules = { source: "api", lenient: false, scriptChecks: false } as const;

	expect(services).toEqual([parseServiceRegistration(JSON.stringify(body), rules)]);
});

it.each([
	[
		'service { name = "a" check { ttl = "1s" header { b = 1 } } }',
		'service "a" in the configuration: field Checks[0].Header.b',
	],
	['check { name = "a" ttl = "1s" header { b = 1 } }', 'check "a" in the configuration: field Header.b must be a list'],
	['service { name = "a" proxy { mode = 1 } }', 'service "a" in the configuration: field Proxy.Mode must be a string'],
	['check { name = "a" args = ["true"] interval = "1s" }', "set enable_local_script_checks"],
	['check { ttl = "1s" }', "the check has no name"],
])("refuses %s", (text, message) => {
	expect(() => definitions(text)).toThrow(message);
});

it("names the definition that the agent refuses", async () => {
	const refusing = (error: Error) => {
		const batch = { registerCheck: () => Promise.reject(error) };
		return { inBatch: (change: (batch: object) => unknown) => change(batch) } as unknown as RunningLocalAgent;
	};
	const check = definitions('check { name = "a" service_id = "nope" ttl = "1s" }');
	await expect(applyDefinitions(refusing(new Error("no")), check)).rejects.toThrow("no");
	const unknown = refusing(new DiscoError("SERVICE_UNKNOWN", "no service"));
	await expect(applyDefinitions(unknown, check)).rejects.toThrow('check "a" in the configuration: no service');
});
