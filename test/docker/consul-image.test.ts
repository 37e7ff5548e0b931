import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";

// Tests definitions that were written for Consul's official image. agent/config/image.test.ts has the details.

const [server, client] = ["like-consul-1", "like-consul-2"] as const;
const dir = mkdtempSync(join(tmpdir(), "disco-image-"));
chmodSync(dir, 0o755);
const docker = (...words: readonly string[]) => succeed("docker", words);

afterAll(async () => {
	await outcome("docker", ["rm", "-f", "-v", server, client]);
	await outcome("docker", ["volume", "rm", server]);
	rmSync(dir, { recursive: true });
});

it("runs a server and a client of definitions for Consul's image, without root", async () => {
	writeFileSync(join(dir, "server.json"), '{"server": true, "bootstrap_expect": 1, "data_dir": "/opt/consul"}');
	const common = ["-e", 'CONSUL_LOCAL_CONFIG={"datacenter": "east"}', "-e", "CONSUL_BIND_INTERFACE=eth0"];
	const mounts = ["-v", `${dir}:/consul/config:ro`, "-v", `${server}:/consul/data`];
	await docker(
		"run",
		"-d",
		"--name",
		server,
		...common,
		"-e",
		"CONSUL_CLIENT_INTERFACE=eth0",
		...mounts,
		"disco",
		"agent",
	);
	const inspect = (format: string) => docker("inspect", "-f", format, server).then((text) => text.trim());
	const address = await inspect("{{ .NetworkSettings.Networks.bridge.IPAddress }}");
	await docker("run", "-d", "--name", client, ...common, "disco", "consul", "agent", `-retry-join=${address}`);

	await eventually("a write", () => docker("exec", client, "consul", "kv", "put", "a", "b"), 60_000);
	expect(await docker("exec", client, "consul", "catalog", "datacenters", `-http-addr=${address}:8500`)).toBe("east\n");
	expect(await docker("exec", server, "stat", "-c", "%u", "/consul/data/raft", "/proc/1")).toBe("1000\n1000\n");
	await docker("exec", server, "sh", "-c", await inspect("{{ index .Config.Healthcheck.Test 1 }}"));
});

it("runs other programs, and explains a data directory that belongs to root", async () => {
	const { stdout, stderr } = await outcome("docker", [
		...["run", "--rm", "--network=none", "-v", `${dir}:/consul/data`, "disco"],
		...["sh", "-c", "docker-entrypoint.sh version && consul agent"],
	]);
	expect(stdout).toMatch(/disco/i);
	expect(stderr).toContain("chown -R 1000");
});
