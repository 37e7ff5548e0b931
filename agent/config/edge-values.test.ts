import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import {
	loadAgentConfig,
	type RuntimeConfig,
	readFragments,
	toCheckFields,
	toServiceFields,
	validateFragments,
} from "./index.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-edge-values-"));
afterAll(() => rmSync(dir, { recursive: true }));

function load(hcl: string, hostName = "machine"): RuntimeConfig {
	const config = loadAgentConfig(["-dev", "-hcl", hcl], { hostName, env: {}, addresses: ["10.1.2.3"] });
	if (config === undefined) throw new Error("help was asked for");
	return config;
}

function validate(content: string | Uint8Array): RuntimeConfig {
	const path = join(dir, "a.hcl");
	writeFileSync(path, content);
	const fragments = readFragments(path, undefined, () => {});
	return validateFragments(fragments, { hostName: "machine", env: {}, addresses: [], interfaceAddresses: [] });
}

describe("values that would fail later", () => {
	it.each([
		['"Access Control" = "x"', "Access Control"],
		['"X-Name" = "Köln 日本"', "X-Name"],
		['"X-Lines" = "a\\nb"', "X-Lines"],
		['"" = "x"', '""'],
		['"X-Zero" = "\\u0000"', "X-Zero"],
	])("refuses the response header %s by name", (header, name) => {
		expect(() => load(`http_config { response_headers { ${header} } }`)).toThrow(
			`response_headers: ${JSON.stringify(name).replace('"\\"\\""', '""')}`,
		);
	});

	it("spells response headers like Consul and omits those that are specific to one response", () => {
		const { httpSettings, warnings } = load(
			'http_config { response_headers { x-frame-options = " DENY " "Content-Length" = "5" "X-Tab" = "a\tb" } }',
		);
		expect(httpSettings.responseHeaders).toEqual({ "X-Frame-Options": "DENY", "X-Tab": "a\tb" });
		expect(warnings).toEqual([expect.stringContaining("Content-Length is ignored")]);
	});

	it("cuts blanks around the node's name and warns of names that DNS cannot find", () => {
		expect(load('node_name = "web-1 "')).toMatchObject({ nodeName: "web-1", warnings: [] });
		expect(load("", " host\n").nodeName).toBe("host");
		expect(load('node_name = "web-1.example.com"').warnings).toEqual([]);
		expect(load('node_name = "web 1"').warnings).toEqual([expect.stringContaining('"web 1"')]);
		expect(load(`node_name = "${"x".repeat(64)}"`).warnings).toEqual([expect.stringContaining("63 bytes")]);
	});

	it("checks allowed_hosts and takes the site that CORS headers invite", () => {
		expect(
			load('http_config { allowed_hosts = ["Consul.Example.com.", "*.lan", "10.0.0.1"] }').httpSettings,
		).toMatchObject({
			allowedHosts: ["consul.example.com", "*.lan", "10.0.0.1"],
		});
		expect(() => load('http_config { allowed_hosts = ["http://consul:8500"] }')).toThrow(/omit the scheme/);
		const cors = (headers: string) => load(`http_config { response_headers { ${headers} } }`).httpSettings.allowedHosts;
		expect(cors('"Access-Control-Allow-Origin" = "https://ops.example.com"')).toEqual(["ops.example.com"]);
		expect(cors('"Access-Control-Allow-Origin" = "*"')).toEqual([]);
		expect(cors('"access-control-allow-origin" = "*" "Access-Control-Allow-Methods" = "PUT"')).toEqual(["*"]);
	});
});

describe("values that are written in other ways", () => {
	it("takes :PORT as this machine and cuts blanks", () => {
		const { join: joining, dns } = load(
			'log_level = "info " retry_join = [":8301", " a , b"] start_join = [":1"] recursors = [":5353"]',
		);
		expect([joining.retry, joining.start]).toEqual([["127.0.0.1:8301", "a", "b"], ["127.0.0.1:1"]]);
		expect(dns.recursors).toEqual([{ host: "127.0.0.1", port: 5353 }]);
		const key = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";
		expect(load(`encrypt = "${key}\\n"`).gossip.key).toBe(key);
	});

	it("leaves out what is null, as a program writes it that has no value", () => {
		const json = {
			data_dir: "/d",
			recursors: ["10.0.0.1", null],
			retry_join: [null],
			node_meta: { a: null },
			services: [null, { name: "a", tags: [null, "x"], port: null, tagged_addresses: { lan: null } }],
			check: { name: "c", http: "http://a/", interval: "5s", header: { a: null, b: ["1", null] } },
		};
		const { dns, join: joining, nodeMeta, services, checks } = validate(JSON.stringify(json));
		expect([dns.recursors.length, joining.retry, nodeMeta]).toEqual([1, [], { a: "" }]);
		expect(services.map((each) => toServiceFields(each))).toEqual([{ Name: "a", Tags: ["x"], TaggedAddresses: {} }]);
		expect(checks.map((each) => toCheckFields(each).Header)).toEqual([{ b: ["1"] }]);
	});

	it.each([
		['retry_join = ["10.0.0.1:99999"]', /retry_join: "10\.0\.0\.1:99999"/],
		['client_addr = "127.0.0.1, 10.0.0.1"', /client_addr: .* separate addresses with spaces/],
		['advertise_addr = "eth0"', /advertise_addr: .* use \{\{ GetInterfaceIP "eth0" \}\}$/],
		['node_meta { "a=b" = "" }', /node_meta: key "a=b" .*; use key:value$/],
		['bind_addr = "10.0.0.1/24"', /bind_addr: .* remove the network prefix length/],
		['service "web" { port = 80 }', /set name = "web" inside the block/],
		['server = "true"', /server: "true" is not true or false; use true$/],
		['ports { http = "8500" }', /ports\.http: "8500" is not a whole number; use 8500$/],
		["service { meta { version = 1.10 } }", /meta\.version: 1\.10 is not a string; use "1\.10"$/],
		['check { name = "a" tcp = "a:1" interval = "10" }', /check\.interval: "10" is not a duration such as/],
		['check { name = "a" ttl = 10 }', /check\.ttl: 10 is not a duration such as "10s" or "1m30s"$/],
		["default_query_time = 10", /default_query_time: 10 is not a duration such as "10s" or "1m30s"$/],
		['tls { defaults { tls_min_version = "1.2" } }', /tls\.defaults\.tls_min_version: invalid value "1\.2"/],
		['retry_join = ["http://10.0.0.1"]', /retry_join: "http/],
		['syslog_facility = "LOCAL9"', /syslog_facility: "LOCAL9"/],
		['data_dir = "/etc/passwd"', /data_dir: \/etc\/passwd is a file/],
		['client_addr = "127.0.0.1:8500"', /client_addr: .*-http-port/],
		[`client_addr = "unix:///${"x".repeat(120)}"`, /client_addr: .*107 bytes/],
		['acl { tokens { agent = "a\\n" } }', /acl\.tokens\.agent/],
		['retry_interval = "-5s"', /retry_interval: "-5s"/],
		["dns_config { soa { refresh = -1 } }", /soa\.refresh/],
	])("refuses %s at the start", (hcl, message) => {
		expect(() => load(hcl)).toThrow(message);
	});
});

describe("values that are probably mistakes", () => {
	it.each([
		['data_dir = "~/disco"', /data_dir: ~\/disco is used literally/],
		['log_file = "$HOME/disco.log"', /log_file: .*variables/],
		['service { name = "a" } service { name = "a" port = 1 }', /service a is defined more than once/],
		['check { id = "c" ttl = "1s" } check { id = "c" ttl = "2s" }', /check c is defined more than once/],
		['service { name = "web" port = 85000 }', /service web: 85000 is not a port/],
	])("warns of %s", (hcl, message) => {
		expect(load(hcl).warnings).toEqual([expect.stringMatching(message)]);
	});
});

describe("advertised addresses", () => {
	it("tags an address of each family", () => {
		expect(
			load('advertise_addr = "10.0.0.1" advertise_addr_ipv6 = "fd00::1" advertise_addr_wan_ipv6 = "2001:db8::1"'),
		).toMatchObject({
			advertiseAddress: "10.0.0.1",
			taggedAddresses: {
				lan: "10.0.0.1",
				lan_ipv4: "10.0.0.1",
				lan_ipv6: "fd00::1",
				wan: "10.0.0.1",
				wan_ipv4: "10.0.0.1",
				wan_ipv6: "2001:db8::1",
			},
		});
		expect(load('advertise_addr = "fd00::1" advertise_addr_ipv4 = "10.0.0.1"').taggedAddresses).toMatchObject({
			lan: "fd00::1",
			lan_ipv4: "10.0.0.1",
			lan_ipv6: "fd00::1",
		});
	});

	it("refuses the other family", () => {
		expect(() => load('advertise_addr_ipv6 = "10.0.0.1"')).toThrow(
			"advertise_addr_ipv6: 10.0.0.1 is not an IPv6 address",
		);
		expect(() => load('advertise_addr_wan_ipv4 = "::1"')).toThrow(
			"advertise_addr_wan_ipv4: ::1 is not an IPv4 address",
		);
	});
});

describe("disco validate", () => {
	it("needs no network", () => {
		expect(validate('data_dir = "/d"').advertiseAddress).toBe("127.0.0.1");
		const templates =
			'data_dir = "/d"\nbind_addr = "{{ GetInterfaceIP \\"eth0\\" }}"\nretry_join = ["{{ GetPrivateIPs }}", "b"]';
		const { bindAddress, join: joining, warnings } = validate(templates);
		expect([bindAddress, joining.retry]).toEqual(["0.0.0.0", ["b"]]);
		expect(warnings).toEqual([expect.stringContaining("bind_addr"), expect.stringContaining("retry_join")]);
		expect(() => validate('data_dir = "/d"\nbind_addr = "{{ GetNothing }}"')).toThrow(/GetNothing/);
	});

	it("reads the encodings of other systems, and names what it cannot read", () => {
		const text = 'data_dir = "/d"\r\nnode_name = "käse"\r\n';
		for (const bytes of [
			Buffer.from(`\ufeff${text}`),
			Buffer.from(`\ufeff${text}`, "utf16le"),
			Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
		]) {
			expect(validate(bytes).nodeName).toBe("käse");
		}
		expect(() => validate(Buffer.from(text, "latin1"))).toThrow(/a\.hcl, line 2: not UTF-8/);
		expect(() => validate(Buffer.from(text, "utf16le"))).toThrow(/a\.hcl, line 1: .*without a byte-order mark/);
		expect(() => validate(Buffer.alloc(100))).toThrow(/a\.hcl: .*zero bytes/);
	});
});

const auditSink = (settings: string) => `audit { enabled = true, sink "a" { ${settings} } }`;

it.each([
	["audit { enabled = true }", "one sink"],
	[auditSink(""), "path is missing"],
	[auditSink('path = "a", delivery_guarantee = "enforced"'), "is unknown"],
	[auditSink('path = "a", rotate_bytes = -1'), "is negative"],
	[auditSink('path = "a", mode = "4600"'), "setuid"],
	["auto_encrypt { tls = true }", "only on clients"],
	['bind_addr = "unix:///a"', "Unix sockets"],
	['primary_datacenter = "a.b"', "only letters"],
	[`node_meta { a = "${"x".repeat(513)}" }`, "longer than 512"],
	[`node_meta { ${"x".repeat(129)} = "a" }`, "longer than 128"],
	['node_meta { consul-version = "1" }', "reserved"],
	['ui_config { content_path = "/a<b/" }', "content_path"],
	[auditSink('path = "a", mode = "rw"'), "not a file mode"],
	[`node_name = "${"x".repeat(129)}"`, "node_name"],
	['kv_history { a = "10001" }', "number of revisions"],
	["log_rotate_bytes = -1", "is negative"],
])("the setting %# is refused", (hcl, reason) => {
	expect(() => load(`log_file = "a.log"\n${hcl}`)).toThrow(reason);
});
