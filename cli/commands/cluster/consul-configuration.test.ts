import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { parseHcl } from "../../../lib/hcl/index.ts";
import { consulFiles, installScript } from "./consul-configuration.ts";

const base = mkdtempSync(join(tmpdir(), "disco-consul-"));
afterAll(() => rmSync(base, { recursive: true }));

const admission = {
	Node: "web1",
	Datacenter: "dc1",
	Domain: "example.org",
	Authorities: ["ca\n"],
	Certificate: "certificate\n",
	CertificateExpires: "2027-12-24T00:00:00.000Z",
	GossipKey: "key",
	Join: ["10.0.0.1:8301"],
	Servers: ["10.0.0.1:8305"],
	Tokens: { Agent: "agent-token", DNS: "dns-token" },
};

it("writes the files to any directory, readable only by the owner, and keeps an existing data directory", () => {
	const dir = join(base, `it's $HOME "here"`);
	const script = installScript(consulFiles(admission, { dir, privateKey: "private\n" }), { dir, node: "web1" });
	const run = () => spawnSync("sh", ["-c", script], { encoding: "utf8" });
	expect(run()).toMatchObject({ status: 0, stderr: "", stdout: expect.stringContaining(dir) });
	expect(readFileSync(join(dir, "disco", "agent-key.pem"), "utf8")).toBe("private\n");
	expect(statSync(join(dir, "disco.hcl")).mode & 0o777).toBe(0o600);
	expect(readFileSync(join(dir, "disco-data.hcl"), "utf8")).toContain("/opt/consul");
	rmSync(join(dir, "disco-data.hcl"));
	writeFileSync(join(dir, "consul.hcl"), 'data_dir = "/srv"');
	expect(run().status).toBe(0);
	expect(() => statSync(join(dir, "disco-data.hcl"))).toThrow();
});

it("uses other ports and domains, and lets plain gossip in while the cluster is on its way", () => {
	const settingsOf = (given: object) => {
		const files = consulFiles({ ...admission, ...given }, { dir: "/etc/consul.d", privateKey: undefined });
		return parseHcl(files["disco.hcl"] ?? "", "disco.hcl");
	};
	const settings = JSON.stringify(settingsOf({}));
	for (const part of ["example.org", "8305", "auto_encrypt"]) expect(settings).toContain(part);
	expect(settings).not.toMatch(/cert_file|encrypt_verify/);
	// The agent must encrypt from the start, because it is not restarted before the others begin to reject plaintext
	// gossip.
	for (const Stage of ["joined", "used"])
		expect(JSON.stringify(settingsOf({ Stage })).match(/encrypt_verify_\w+/g)).toEqual(["encrypt_verify_incoming"]);
	expect(JSON.stringify(settingsOf({ Stage: "required" }))).not.toContain("encrypt_verify");
});
