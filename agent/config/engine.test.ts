import { describe, expect, it } from "vitest";
import { loadAgentConfig, type RuntimeConfig } from "./index.ts";

function load(...args: readonly string[]): RuntimeConfig {
	const config = loadAgentConfig(args, { hostName: "machine", env: {}, addresses: ["10.1.2.3"] });
	if (config === undefined) throw new Error("help was asked for");
	return config;
}

const server = ["-server", "-engine=etcd://10.0.0.1,b.example:23790,[::1]:1/a/b/"] as const;

describe("the engine in the configuration", () => {
	it("is Raft unless something else is set", () => {
		expect(load("-server", "-data-dir=/var/lib/disco").engine).toBeUndefined();
		expect(load("-server", "-data-dir=/var/lib/disco", "-engine=raft").engine).toBeUndefined();
	});

	it("is etcd at several addresses, and needs no data directory", () => {
		expect(load(...server)).toMatchObject({
			dataDir: "",
			engine: {
				endpoints: [
					{ host: "10.0.0.1", port: 2379 },
					{ host: "b.example", port: 23790 },
					{ host: "::1", port: 1 },
				],
				prefix: "a/b/",
				leaseMs: 5_000,
			},
			warnings: [],
		});
		expect(load("-server", "-engine=etcd://a", "-datacenter=Berlin").engine?.prefix).toBe("disco/berlin/");
	});

	it("has TLS and a login", () => {
		const hcl =
			'engine_tls { ca_file = "ca.pem" server_name = "etcd" } engine_user = "disco" engine_password_file = "/run/password" engine_lease = "10s"';
		expect(load(...server, "-hcl", hcl)).toMatchObject({
			engine: {
				tls: { caFile: "ca.pem", serverName: "etcd" },
				login: { user: "disco", passwordFile: "/run/password" },
				leaseMs: 10_000,
			},
			warnings: [],
		});
	});

	it.each([
		['engine_user = "disco" engine_password_file = "/run/password"', "without encryption"],
		["bootstrap = true", "no effect with engine"],
		["bootstrap_expect = 3", "no effect with engine"],
	])("warns of %s", (hcl, text) => {
		const { warnings, bootstrap, bootstrapExpect } = load(...server, "-hcl", hcl);
		expect(warnings).toEqual([expect.stringContaining(text)]);
		expect({ bootstrap, bootstrapExpect }).toEqual({ bootstrap: false, bootstrapExpect: 0 });
	});

	it.each([
		['engine_user = "disco"', "must be used together"],
		['engine_tls { cert_file = "a.pem" }', "must be used together"],
		['engine_lease = "1s"', 'from "2s" to "60s"'],
		['engine_lease = "2500ms"', "leases are in whole seconds"],
		["read_replica = true", "remove read_replica, because it has no meaning with the etcd engine"],
		["ports { server = -1 }", "ports.server"],
		["limits { kv_max_value_size = 1000000 }", "limits.kv_max_value_size: 1000000 is too large for the etcd engine"],
	])("refuses %s", (hcl, text) => {
		expect(() => load(...server, "-hcl", hcl)).toThrow(text);
	});

	it.each([
		["postgres://a", "is unknown"],
		["etcd:///disco", "the address of etcd is missing"],
		["etcd://a:0", "is not an address"],
		["etcd://a:1:2", "is not an address"],
		["etcd://a,,b", "is not an address"],
		["etcd://a/b c", "the prefix"],
	])("refuses the address %s", (address, text) => {
		expect(() => load("-server", `-engine=${address}`)).toThrow(text);
	});

	it("does not repeat a password in an error", () => {
		const attempt = () => load("-server", "-engine=etcd://root:secret@a:2379");
		expect(attempt).toThrow("engine_password_file");
		expect(attempt).not.toThrow("secret");
	});

	it("works only on servers with etcd", () => {
		const client = load("-data-dir=/d", "-engine=etcd://a", "-hcl", 'engine_lease = "5s"');
		expect(client).toMatchObject({ engine: undefined, warnings: [expect.stringContaining("not a server")] });
		expect(() => load("-engine=etcd://a")).toThrow("data_dir is missing");
		expect(() => load("-dev", "-engine=etcd://a")).toThrow("-dev");
		expect(() => load("-server", "-data-dir=/d", "-hcl", 'engine_lease = "5s"')).toThrow(
			"works only with the etcd engine",
		);
	});
});
