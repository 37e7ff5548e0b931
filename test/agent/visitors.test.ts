import { beforeAll, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { outcome } from "../support/programs.ts";

// Tests requests as the DISCO_UI route forwards them, against an agent that gives local programs full access.

const host = `${newNetwork()}.1`;
const token = "5b0c7f0e-3d0e-4c53-9d52-0d8c1c1f6a01";
const status = async (path: string, headers = {}, method = "GET") =>
	(await fetch(`http://${host}:8500${path}`, { method, headers })).status;
const visitor = (address: string, secret = "") => ({
	"X-Disco-Outside": "1",
	"X-Real-IP": address,
	"X-Consul-Token": secret,
});
const disco = (args: string[], env = {}) =>
	outcome(process.execPath, ["dist/disco.js", ...args], {
		env: { CONSUL_HTTP_ADDR: `${host}:8500`, CONSUL_HTTP_TOKEN: token, ...env },
	});

beforeAll(async () => {
	const hcl = `acl { enabled = true tokens { initial_management = "${token}" default = "${token}" } }
		http_config { allow_write_http_from = ["127.0.0.1/8", "192.0.2.0/24"] }`;
	const agent = launchAgent(["-dev", `-hcl=${hcl}`], { host });
	await agent.ready("a write", async () => (await status("/v1/kv/a", {}, "PUT")) === 200);
});

it("visitors get the pages, but need their own token for the API", async () => {
	expect(await status("/ui/", visitor("192.0.2.1"))).toBe(200);
	for (const path of ["/v1/kv/a", "/v1/status/peers", "/v1/agent/version"]) {
		expect(await status(path)).toBe(200);
		for (const secret of ["", "anonymous", "wrong"]) expect(await status(path, visitor("192.0.2.1", secret))).toBe(403);
		expect(await status(path, visitor("192.0.2.1", token))).toBe(200);
	}
});

it.each([
	["192.0.2.1", 200],
	["198.51.100.1", 403],
	["127.0.0.1", 403],
	["", 403],
])("a write of the visitor %j gets %i", async (address, expected) => {
	expect(await status("/v1/kv/a", visitor(address, token), "PUT")).toBe(expected);
});

it("disco ui prints the ways to the UI on a machine without a browser", async () => {
	const { stdout } = await disco(["ui"], { PATH: "", BROWSER: "", DISCO_UI: "disco.example.com" });
	expect(stdout).toContain(`  https://disco.example.com/ui/#token=${token}\n`);
	expect(stdout).toContain(`  ssh -L 8500:${host}:8500 `);
	expect(stdout).toContain(`  http://127.0.0.1:8500/ui/#token=${token}\n`);
});

it("disco notify test says that the agent has no receivers", async () => {
	expect(await disco(["notify", "test"], { DISCO_NOTIFY: "" })).toMatchObject({
		exitCode: 1,
		stderr: expect.stringContaining("DISCO_NOTIFY=URL"),
	});
});
