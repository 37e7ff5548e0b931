import { Resolver } from "node:dns/promises";
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { findPageCommand } from "../documents/pages.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Tests what docs/start/toolkit.md needs from disco-edge. front-page.test.ts runs the three commands with HAProxy and
// Flask.

const machine = edgeMachine();
const home = mkdtempSync(join(tmpdir(), "disco toolkit "));
const env = { HOME: home, XDG_CONFIG_HOME: "", PATH: `${home}/bin:${process.env["PATH"]}` };
const shell = (line: string) => succeed("sh", ["-c", line], { cwd: home, env, timeoutMs: 120_000 });

let api = "";
beforeAll(async () => {
	await machine.start(["-recursor=127.0.0.1:5399"], [...machine.socketOptions, "-e", "DISCO_FOR_CONTAINERS=dns,http"]);
	api = await machine.run("toolkit-api", "-e", "PORT=5001", "-e", "SERVICE_5001_NAME=api");
}, 120_000);
beforeEach(() => onTestFailed(async () => console.error(await machine.logs())));
afterAll(async () => {
	await machine.remove("toolkit-api");
	rmSync(home, { recursive: true, force: true });
});

it("two lines give the host the programs and a token", async () => {
	const install = findPageCommand("README.md", "docker run --rm").replace(/ +#.*/, "");
	expect(install).toContain("--log-driver none");
	await shell(install.replace("sudo ", "").replace("/usr/local", "."));
	expect(readdirSync(join(home, "bin"))).toEqual(["disco", "disco-env", "disco-registrator", "disco-template"]);
	expect(readdirSync(join(home, "lib/disco/examples/haproxy"))).toContain("reload");
	expect(readdirSync(join(home, "lib/disco/examples/observability"))).toContain("alerts.yaml");

	await shell(findPageCommand("README.md", "disco login"));
	expect(statSync(join(home, ".config/disco/profile.json")).mode & 0o777).toBe(0o600);
	expect(await shell("disco kv put app/GREETING Hello && disco-env -prefix app printenv GREETING")).toMatch(/^Hello$/m);

	writeFileSync(join(home, "url.ctmpl"), '{{ range service "api" }}http://{{ .Address }}:{{ .Port }}/{{ end }}');
	await eventually("the template leads to the container", async () =>
		(await shell("disco-template -once -template url.ctmpl:url && curl -sS --noproxy '*' $(cat url)")).includes(api),
	);

	const onTerminal = await outcome("docker", ["run", "--rm", "-t", "disco-edge", "tools"]);
	expect(onTerminal).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(install) });
}, 180_000);

it("containers reach DNS and the API at the gateway, and other clients do not", async () => {
	const format = "{{with .NetworkSettings.Networks.bridge}}{{.Gateway}} {{.IPAddress}}{{end}}";
	const [gateway = "", address] = (await machine.docker("inspect", "-f", format, "toolkit-api")).trim().split(" ");
	const url = `http://${gateway}:8500/v1/kv/app/GREETING`;

	const script = `dns.setServers(["${gateway}"]);
		Promise.all([dns.promises.resolve4("api.service.consul"), fetch("${url}")]).then(([a, b]) => console.log(a + " " + b.status))`;
	expect(await machine.docker("exec", "toolkit-api", "node", "-e", script)).toBe(`${address} 403\n`);

	const request = ["-s", "--noproxy", "*", "--interface", "127.0.0.1", "-w", "%{http_code}", url];
	expect((await outcome("curl", request)).stdout).toBe("000");
	const outsider = new Resolver({ timeout: 300, tries: 1 });
	outsider.setServers([gateway]);
	outsider.setLocalAddress("127.0.0.1");
	await expect(outsider.resolve4("api.service.consul")).rejects.toThrow("ETIMEOUT");
});
