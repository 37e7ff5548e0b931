import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { loadAgentConfig } from "./load-config.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-image-"));
afterAll(() => rmSync(dir, { recursive: true }));
writeFileSync(join(dir, "a.json"), '{"node_name": "a", "datacenter": "a", "retry_join": ["a"]}');
writeFileSync(join(dir, "local.json"), '{"retry_join": ["old"]}');
writeFileSync(join(dir, "z.hcl"), 'datacenter = "z"');

const eth1 = {
	name: "eth1",
	version: 4,
	value: 0x0a000005n,
	prefixLength: 24,
	flags: ["up"],
	isDefault: false,
} as const;

function load(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
	const config = loadAgentConfig(args, {
		hostName: "h",
		env: { DISCO_IMAGE_COMMAND: "agent", CONSUL_CONFIG_DIR: dir, ...env },
		addresses: ["10.0.0.5"],
		interfaceAddresses: [eth1],
		dirFacts: (path) => ({ isWritable: !path.startsWith("/opt"), isInVolume: !path.startsWith("/tmp") }),
	});
	return config ?? expect.unreachable();
}
const local = (config: object) => ({ CONSUL_LOCAL_CONFIG: JSON.stringify(config) });

it("reads CONSUL_LOCAL_CONFIG in place of local.json, and reads the directory only once", () => {
	const env = local({ node_name: "local", datacenter: "local", retry_join: ["local"] });
	for (const args of [[], ["-config-dir", `${dir}/`]])
		expect(load(args, env)).toMatchObject({ nodeName: "local", datacenter: "z", join: { retry: ["a", "local"] } });
	expect(load([], { ...env, CONSUL_CONFIG_DIR: join(dir, "none") }).datacenter).toBe("local");
	expect(() => load([], { CONSUL_LOCAL_CONFIG: "{" })).toThrow("CONSUL_LOCAL_CONFIG");
});

it("reads only the named files of a command that begins with consul", () => {
	const env = { DISCO_IMAGE_COMMAND: "consul", ...local({ datacenter: "local" }) };
	expect(load([], env).datacenter).toBe("z");
	expect(load(["-config-file", join(dir, "a.json")], env).datacenter).toBe("a");
	expect(load(["-config-file", join(dir, "local.json")], env).datacenter).toBe("local");
});

it.each([
	[[], {}, "/consul/data"],
	[[], local({ data_dir: "/opt/consul" }), "/consul/data"],
	[[], local({ data_dir: "/tmp/consul" }), "/consul/data"],
	[[], local({ data_dir: "/data" }), "/data"],
	[[], { ...local({ data_dir: "/data" }), CONSUL_DATA_DIR: "/other" }, "/other"],
	[["-data-dir=/tmp/flag"], { CONSUL_DATA_DIR: "/other" }, "/tmp/flag"],
	[["-dev"], {}, ""],
])("chooses the data folder for %j and %j", (args, env, expected) => {
	expect(load(args, env).dataDir).toBe(expected);
});

it("uses the addresses of interfaces, unless flags name others", () => {
	const env = { CONSUL_BIND_INTERFACE: "eth1", CONSUL_CLIENT_INTERFACE: "eth1", ...local({ bind_addr: "0.0.0.0" }) };
	expect(load([], env)).toMatchObject({ bindAddress: "10.0.0.5", clientAddresses: ["10.0.0.5"] });
	expect(load(["-client=127.0.0.1"], env).clientAddresses).toEqual(["127.0.0.1"]);
});

it("explains a missing interface and a directory that it cannot write to", () => {
	expect(() => load([], { CONSUL_BIND_INTERFACE: "eth0" })).toThrow(/"eth0".*use one of eth1/);
	expect(() => load([], { CONSUL_DATA_DIR: "/opt/consul" })).toThrow("chown -R");
});

it("ignores the variables outside of the image", () => {
	const env = { DISCO_IMAGE_COMMAND: "", CONSUL_BIND_INTERFACE: "eth0", ...local({ datacenter: "local" }) };
	expect(load(["-data-dir=/data"], env).datacenter).toBe("dc1");
});
