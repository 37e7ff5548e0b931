import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { loadAgentConfig, type RuntimeConfig, toCheckFields, toServiceFields } from "./index.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-newer-keys-"));
afterAll(() => rmSync(dir, { recursive: true }));

function file(name: string, text: string): string {
	const path = join(dir, name);
	mkdirSync(join(path, ".."), { recursive: true });
	writeFileSync(path, text);
	return path;
}

function load(args: readonly string[], env: Record<string, string> = {}): RuntimeConfig {
	const config = loadAgentConfig(args, { hostName: "machine", env, addresses: ["10.1.2.3"] });
	if (config === undefined) throw new Error("help was asked for");
	return config;
}

/** Keys from Consul 0.8 and 1.15 to 2.1 that have no effect, and the name that the warning uses for each. */
const withoutEffect: readonly (readonly [hcl: string, key: string])[] = [
	['raft_logstore { backend = "wal" verification { enabled = true interval = "60s" } }', "raft_logstore"],
	["raft_prevote_disabled = true", "raft_prevote_disabled"],
	['server_rejoin_age_max = "168h"', "server_rejoin_age_max"],
	['experiments = ["resource-apis"]', "experiments"],
	['default_intention_policy = "allow"', "default_intention_policy"],
	["reporting { license { enabled = false } }", "reporting"],
	["feature_gates { a = true }", "feature_gates"],
	['performance { grpc_keepalive_interval = "30s" }', "performance.grpc_keepalive_interval"],
	['performance { grpc_keepalive_timeout = "20s" }', "performance.grpc_keepalive_timeout"],
	["performance { enable_xds_load_balancing = true }", "performance.enable_xds_load_balancing"],
	["limits { grpc_max_conns_per_client = 5 }", "limits.grpc_max_conns_per_client"],
	['limits { request_limits { mode = "permissive" read_rate = 500 write_rate = 200 } }', "limits.request_limits"],
	["telemetry { disable_per_tenancy_usage_metrics = true }", "telemetry.disable_per_tenancy_usage_metrics"],
	["telemetry { enable_host_metrics = true }", "telemetry.enable_host_metrics"],
	['telemetry { certificate { cache_duration = "5m" } }', "telemetry.certificate.cache_duration"],
	["disable_kv_key_validation = true", "disable_kv_key_validation"],
	["acl_enforce_version_8 = false", "acl_enforce_version_8"],
];

describe("keys of newer and older versions", () => {
	it.each(withoutEffect)("accepts %s and says that it has no effect", (hcl, key) => {
		expect(load(["-dev", "-hcl", hcl]).warnings).toEqual([expect.stringContaining(key)]);
	});

	it("applies the days of telemetry.certificate", () => {
		const hcl = "telemetry { certificate { critical_threshold_days = 3 warning_threshold_days = 9 } }";
		const { httpSettings, warnings } = load(["-dev", "-hcl", hcl]);
		expect(httpSettings.certificateDays).toEqual({ criticalDays: 3, warningDays: 9 });
		expect(warnings).toEqual([]);
	});

	it("reads where the machine is, and refuses a zone without its region", () => {
		const read = (hcl: string) => load(["-dev", "-hcl", hcl]).locality;
		expect(read('locality { region = "eu" zone = "a" }')).toEqual({ region: "eu", zone: "a" });
		expect(read("")).toBeUndefined();
		expect(() => read('locality { zone = "a" }')).toThrow("locality.region is missing");
	});

	it("accepts options that only Consul Enterprise uses", () => {
		expect(load(["-dev", "-segment", "a", "-primary-gateway", "10.0.0.1:1"]).warnings).toHaveLength(2);
		expect(load(["-server", "-non-voting-server", "-data-dir", dir]).cluster.readReplica).toBe(true);
	});

	it("applies tls.defaults.verify_server_hostname to the connections between agents", () => {
		const ca = 'ca_file = "/ca.pem"';
		const { tls } = load(["-dev", "-hcl", `tls { defaults { ${ca} verify_server_hostname = true } }`]);
		expect(tls.internalRpc).toMatchObject({ verifyServerHostname: true, verifyOutgoing: true });
		const own = load([
			"-dev",
			"-hcl",
			`tls { defaults { ${ca} verify_server_hostname = true } internal_rpc { verify_server_hostname = false } }`,
		]);
		expect(own.tls.internalRpc.verifyServerHostname).toBe(false);
	});

	it("uses the curves that Node knows and warns about the others", () => {
		const { tls, warnings } = load(["-dev", "-hcl", 'tls { defaults { tls_ecdh_curves = ["X25519", "P256", "P1"] } }']);
		expect(tls.https.curves).toEqual(["X25519", "P-256"]);
		expect(warnings).toEqual([expect.stringMatching(/tls\.defaults\.tls_ecdh_curves: ignoring curves .* \(P1\)/)]);
	});

	it("passes the newer fields of services and checks on to the registration", () => {
		const path = file(
			"service.json",
			JSON.stringify({
				service: {
					name: "web",
					ports: [{ name: "http", port: 80, default: true }],
					locality: { region: "eu", zone: "a" },
					check: { tcp: "127.0.0.1:443", tcp_use_tls: true, interval: "5s" },
				},
			}),
		);
		expect(load(["-dev", "-config-file", path]).services.map((each) => toServiceFields(each))).toEqual([
			{
				Name: "web",
				Ports: [{ Name: "http", Port: 80, Default: true }],
				Locality: { Region: "eu", Zone: "a" },
				Checks: [{ TCP: "127.0.0.1:443", TCPUseTLS: true, Interval: 5_000 }],
			},
		]);
	});

	it("passes the fields of the mesh on to the registration", () => {
		const hcl = `service {
			name = "web"
			kind = "connect-proxy"
			proxy { destination_service_name = "db" config { a = [1] } upstreams { destination_name = "x" local_bind_port = 1 } }
			connect { sidecar_service { port = 20000 check { ttl = "5s" } } }
		}`;
		expect(load(["-dev", "-hcl", hcl]).services.map((each) => toServiceFields(each))).toEqual([
			{
				Name: "web",
				Kind: "connect-proxy",
				Proxy: {
					DestinationServiceName: "db",
					Config: { a: [1] },
					Upstreams: [{ DestinationName: "x", LocalBindPort: 1 }],
				},
				Connect: { SidecarService: { Port: 20_000, Checks: [{ TTL: "5s" }] } },
			},
		]);
	});

	it("accepts the API's spelling of keys of checks and services", () => {
		const path = file(
			"api.json",
			JSON.stringify({
				checks: [{ CheckID: "a", ServiceID: "web", TLSSkipVerify: true, ScriptArgs: ["true"], Interval: "1s" }],
				services: [{ Name: "web", EnableTagOverride: true, enable_tag_override: false, TaggedAddresses: {} }],
			}),
		);
		const { checks, services } = load(["-dev", "-config-file", path]);
		expect(checks.map((each) => toCheckFields(each))).toEqual([
			{ CheckID: "a", ServiceID: "web", TLSSkipVerify: true, ScriptArgs: ["true"], Interval: 1_000 },
		]);
		expect(services.map((each) => toServiceFields(each))).toMatchObject([{ Name: "web", EnableTagOverride: false }]);
	});

	it("stops reading after 100 unknown keys", () => {
		const path = file("many.hcl", Array.from({ length: 5_000 }, (_, at) => `key_${at} = 1\n`).join(""));
		expect(() => load(["-dev", "-config-file", path])).toThrow(/"key_99".*\nstopped after 100 unknown keys$/);
	});

	it("reports the unknown keys of all files together", () => {
		const a = file("unknown/a.json", '{"nope": 1, "ports": {"htpp": 1}, "services": [{"name": "x", "prot": 1}]}');
		const b = file("unknown/b.hcl", 'recursor = "10.0.0.1"\natlas_token = "x"\nbootstrap = "yes"\n');
		const read = () => load(["-dev", "-config-file", a, "-config-file", b]);
		for (const text of [
			'"nope"',
			'"htpp" in ports',
			'"prot" in services',
			"recursors",
			'"atlas_token"',
			"bootstrap:",
		]) {
			expect(read).toThrow(text);
		}
	});
});

describe("configuration files", () => {
	it("tells the syntax by the content", () => {
		const json = file("content/json.hcl", '\n {"node_name": "json"}');
		const hcl = file("content/hcl.json", '# comment\nnode_name = "hcl"');
		const other = file("content/disco.conf", 'node_name = "other"');
		expect(load(["-dev", "-config-file", json]).nodeName).toBe("json");
		expect(load(["-dev", "-config-file", hcl]).nodeName).toBe("hcl");
		expect(load(["-dev", "-config-file", other])).toMatchObject({ nodeName: "other", warnings: [] });
		expect(load(["-dev", "-config-file", other], { DISCO_COMPAT: "1" }).nodeName).toBe("machine");
	});

	it("refuses a file that was named and is neither", () => {
		const text = file("content/notes.txt", "Remember: restart the agent.");
		expect(() => load(["-dev", "-config-file", text])).toThrow(/notes\.txt:1:/);
	});

	it.each(["", "null", "\n\n", " \t\r\n"])("takes an empty file (%j) as an empty configuration", (content) => {
		expect(load(["-dev", "-config-file", file("empty.json", content)]).warnings).toEqual([]);
	});

	it("reads directories as Kubernetes mounts them, and hidden files", () => {
		file("map/..2026/server.json", '{"node_name": "mapped"}');
		file("map/.hidden.hcl", 'datacenter = "hidden"');
		file("map/._server.json", "\0\0");
		symlinkSync("..2026", join(dir, "map/..data"));
		symlinkSync("..data/server.json", join(dir, "map/server.json"));
		symlinkSync("me@machine.123", join(dir, "map/.#server.json"));
		expect(load(["-dev", "-config-dir", join(dir, "map")])).toMatchObject({
			nodeName: "mapped",
			datacenter: "hidden",
			warnings: [expect.stringContaining("._server.json is skipped")],
		});
	});

	it("names a link without a target", () => {
		mkdirSync(join(dir, "gone"));
		symlinkSync("/nowhere/server.json", join(dir, "gone/server.json"));
		expect(() => load(["-dev", "-config-dir", join(dir, "gone")])).toThrow(/link to \/nowhere\/server\.json/);
	});
});
