import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from "vitest";
import { findPageCommand, readBlocks } from "../documents/pages.ts";
import { succeed } from "../support/programs.ts";
import { toolsDir } from "../support/tools.ts";
import { SystemdMachine } from "./systemd-machine.ts";

// Follows docs/recipes/run-permanently.md. Each test continues with the machine of the previous one.

const page = "docs/recipes/run-permanently.md";
const templatesPage = "docs/topics/templates.md";
const machine = new SystemdMachine();

const ask = "curl -fsS -m 5 http://api.localhost:8080/";
const askFlask = "curl -fsS http://127.0.0.1:5000/api/hello";
const journal = "journalctl -b -u disco-haproxy-template -u disco-haproxy";
const refused = /Failed to connect/;

/** The host names with which the two containers respond. */
let api = "";
let other = "";

function block(heading: string, at = 0): string {
	const text = readBlocks(page, "bash", heading)[at];
	if (text === undefined) throw new Error(`"${heading}" in ${page} has no block ${at}`);
	return text;
}

const follow = (heading: string, at = 0) => machine.run(block(heading, at));
const addressOf = (name: string) => machine.run(`docker inspect -f '{{.NetworkSettings.IPAddress}}' ${name}`);

async function reboot(): Promise<void> {
	await machine.cutPower();
	await machine.boot();
}

/**
 * Makes the containers swap addresses across a restart, and keeps the agent down afterwards. Docker would start the
 * three in a random order.
 */
async function swapAddresses(restart: () => Promise<unknown>): Promise<void> {
	const before = { api: await addressOf("api"), other: await addressOf("other") };
	await machine.run("docker stop disco; docker update --restart no api other");
	await restart();

	for (const name of before.api < before.other ? ["other", "api"] : ["api", "other"])
		await machine.run(`docker start ${name}; docker update --restart unless-stopped ${name}`);
	await machine.shows(`curl -fsS ${before.api}:5000`, other);
}

/** Asserts that the proxy's port is closed, and that its first success comes from the right container. */
async function expectWaitForAgent(request = ask): Promise<void> {
	await expect(machine.run(request)).rejects.toThrow(refused);
	expect(await machine.run(`docker start disco; until ${request}; do sleep 0.05; done`)).toContain(api);
}

/** Asserts that only this user has a process that listens on the port, and that the port is on loopback. */
async function expectListener(port: number, user: string): Promise<void> {
	const sockets = await machine.run(`ss -Hltnp sport = ${port}`);
	expect(sockets).toContain(`127.0.0.1:${port}`);
	expect(await machine.run(`ps -o user= -p ${sockets.match(/(?<=pid=)\d+/g)?.join()} | sort -u`)).toBe(user);
}

async function expectInstanceWithoutReload(): Promise<void> {
	const listener = "ss -Hltnp sport = 8080 | grep -o 'pid=[0-9]*' | sort -V | tail -n 1";
	const before = await machine.run(listener);

	await machine.run("docker run -d --name second -h second -e SERVICE_5000_NAME=api disco-demo-api");
	await machine.shows(ask, "second");
	await machine.run("docker stop second; docker rm second");
	expect(await machine.run(listener)).toBe(before);
}

/** Makes an edit that HAProxy rejects, and then replaces it with the template's line for HTTPS. */
async function expectEdits(setup: { dir: string; user: string; apply: string; log: string }): Promise<void> {
	const { dir, user, apply, log } = setup;
	await machine.run(`echo nonsense >>${dir}/haproxy.ctmpl\n${apply}`);
	await machine.shows(log, "unknown keyword 'nonsense'");
	expect(await machine.run(ask)).toContain(api);

	await machine.run(`install -o ${user} -m 400 site.pem ${dir}
		sed -i '/^nonsense/d; s/# bind/bind/' ${dir}/haproxy.ctmpl\n${apply}`);
	await machine.shows("curl -fsSk https://api.localhost:8443/", api);
}

beforeAll(async () => {
	await machine.boot();
	const images = ["disco-edge", "disco-demo-api", "haproxy:3.2-trixie"];
	await succeed("docker", ["save", "-o", machine.path("/root/images.tar"), ...images], { timeoutMs: 300_000 });
	copyFileSync(join(toolsDir, "bin/docker-compose"), machine.path("/root/.docker/cli-plugins/docker-compose"));
	const pem = machine.path("/root/site.pem");
	await succeed("openssl", ["req", "-x509", "-nodes", "-subj", "/CN=api.localhost", "-keyout", pem, "-out", pem]);

	await machine.run("systemctl enable --now docker haproxy; docker load -i images.tar");
	for (const beginning of ["docker run -d", "docker run --rm", "disco login"])
		await machine.run(findPageCommand("README.md", beginning));

	api = (await follow("The container")).slice(0, 12);
	other = (await machine.run("docker run -d --name other --restart unless-stopped disco-demo-api")).slice(0, 12);
	await follow("A token for disco-template");
});
beforeEach(() =>
	onTestFailed(async () =>
		console.error(await machine.run("journalctl -n 60; docker logs haproxy-haproxy-1 2>&1 || true")),
	),
);
afterAll(() => machine.remove());

describe("with systemd", () => {
	it("HAProxy and Flask run without root, and follow changes", async () => {
		expect(await follow("HAProxy with systemd")).toContain(api);
		expect(await follow("The program")).toContain("Hello");
		await expectListener(8080, "haproxy");
		await expectListener(5000, await machine.run("systemctl show -P UID api"));
		expect(await machine.run("stat -c '%U %a' /etc/disco/*.token")).toBe("root 600\nroot 600");

		await expectInstanceWithoutReload();
		await machine.run("disco kv put service/api/prod/GREETING Welcome");
		await machine.shows(askFlask, "Welcome");
		expect(await machine.run("journalctl -u disco-haproxy-template")).not.toMatch(/\[(WARN|ERR\w*)\]/);
	});

	it("edits are checked and applied, including a port below 1024", async () => {
		const apply = block("HAProxy with systemd", 1);
		await expectEdits({ dir: "/etc/disco/haproxy", user: "haproxy", apply, log: journal });

		await machine.run(`sed -i s/:8443/:444/ /etc/disco/haproxy/haproxy.ctmpl\n${apply}`);
		await machine.shows("curl -fsSk https://api.localhost:444/", api);
	});

	it("HAProxy keeps serving after an edit with a port that is in use, and takes the corrected one", async () => {
		const apply = block("HAProxy with systemd", 1);
		await machine.run(`sed -i s/:444/:5000/ /etc/disco/haproxy/haproxy.ctmpl\n${apply}`);
		await machine.shows(journal, "Address already in use");
		await machine.shows(ask, api);

		await machine.run(`sed -i s/:5000/:8443/ /etc/disco/haproxy/haproxy.ctmpl\n${apply}`);
		await machine.shows("curl -fsSk https://api.localhost:8443/", api);
	});

	it("HAProxy outlives disco-template, and returns after a crash without the agent", async () => {
		const mainPid = "systemctl show -P MainPID disco-haproxy";
		const before = await machine.run(mainPid);
		await machine.run(`systemctl kill -s KILL disco-haproxy-template; ${ask}`);
		await machine.run(`disco services register -name web -address ${await addressOf("other")} -port 5000`);
		await machine.shows("curl -fsS http://web.localhost:8080/", other);
		expect(await machine.run(mainPid)).toBe(before);

		await machine.run("docker stop disco; systemctl kill -s KILL disco-haproxy");
		await machine.shows(ask, api);
		await machine.run("docker start disco");
	});

	it("the servers follow the catalog after a restart with a broken template", async () => {
		const template = "/etc/disco/haproxy/haproxy.ctmpl";
		await machine.run(`sed -i '1i {{ env }}' ${template}; systemctl restart disco-haproxy-template`);
		await machine.shows(journal, "wrong number of args");
		await machine.shows(`disco services register -name web -address ${await addressOf("api")} -port 5000`);
		await machine.shows("curl -fsS http://web.localhost:8080/", api);
		await machine.run(`sed -i 1d ${template}; systemctl reload disco-haproxy-template`);
	});

	it("everything returns after a power cut", async () => {
		await reboot();
		await machine.shows(ask, api);
		await machine.shows(askFlask, "Welcome");
	});

	it.each([
		["a reboot", reboot],
		["a restart of Docker", () => machine.run("systemctl restart docker")],
		["a stop of Docker", () => machine.run("systemctl stop docker; systemctl start docker")],
		[
			"a crash of Docker",
			async () => {
				await machine.run("systemctl reset-failed docker; systemctl kill --kill-who=main -s KILL docker");
				await machine.shows("docker inspect -f '{{.State.Status}}' api other", "exited\nexited");
			},
		],
	])("no request reaches the wrong container after %s", async (_name, restart) => {
		await swapAddresses(restart);
		await machine.run("systemctl start disco-haproxy");
		await expectWaitForAgent();
	});

	it("the units stop without a failure", async () => {
		await follow("HAProxy with systemd", 2);
		expect(
			await machine.run("systemctl stop api; systemctl list-units --failed --no-legend api.service 'disco-*'"),
		).toBe("");
		await expect(machine.run(ask)).rejects.toThrow(refused);
	});
});

describe("with Compose", () => {
	const log = "cd haproxy; docker compose logs 2>&1";

	it("HAProxy runs without root, and follows changes and edits", async () => {
		expect(await follow("HAProxy with Compose")).toContain(api);
		await expectListener(8080, "99");
		await expectInstanceWithoutReload();
		await expectEdits({ dir: "haproxy/config", user: "99", apply: "", log });
	});

	it("HAProxy returns after a crash", async () => {
		const init = await machine.run("docker inspect -f '{{.State.Pid}}' haproxy-haproxy-1");
		await machine.run(`kill -KILL $(pgrep --ns ${init} --nslist pid --oldest -x haproxy)`);
		await machine.shows("docker inspect -f '{{.RestartCount}}' haproxy-haproxy-1", "1");
		await machine.shows(ask, api);
	});

	it("no request reaches the wrong container after a reboot", async () => {
		await swapAddresses(reboot);
		await machine.shows("docker exec haproxy-haproxy-1 test ! -e haproxy.cfg");
		await expectWaitForAgent();
	});

	it("a request in progress survives the stop", async () => {
		const response = await machine.run(`cd haproxy
			${ask}slow?seconds=3 -N -m 60 | { read -r; docker compose down </dev/null; cat; }`);
		expect(response).toContain("30/30");
	});
});

describe("with the distribution's units", () => {
	it("the manual's nginx does not reach the wrong container after a reboot", async () => {
		const nginx = "Keep nginx's config up to date with your containers";
		const service = "Run disco-template as a systemd service";
		const text = (languages: string, heading: string) => readBlocks(templatesPage, languages, heading).join("");
		writeFileSync(machine.path("/root/site.hcl"), text("hcl", nginx));
		writeFileSync(machine.path("/etc/systemd/system/site-template.service"), text("ini", service));
		await machine.run(`systemctl enable --now nginx\n${text("sh|bash", nginx)}${text("bash", service)}`);

		const askNginx = "curl -fsS -m 5 http://127.0.0.1:8081/";
		await machine.shows(askNginx, api);
		await swapAddresses(reboot);
		await expectWaitForAgent(askNginx);
	});

	it("haproxy.hcl works until containers swap addresses, and the move to the shipped units fixes that", async () => {
		await machine.run(`cp /usr/local/lib/disco/examples/haproxy/haproxy.ctmpl /etc/disco
			cp /usr/local/lib/disco/examples/haproxy/haproxy.hcl /etc/disco/site.hcl
			printf '%s\\n' [Service] WorkingDirectory=/etc/disco Environment=HAPROXY_SOCKET_DIR=/run/haproxy \
				>>/etc/systemd/system/site-template.service
			systemctl daemon-reload; systemctl restart site-template`);
		await machine.shows(ask, api);
		await swapAddresses(reboot);
		await machine.shows(ask, other);

		const released = await succeed("git", ["show", "162cc444:examples/haproxy/haproxy.ctmpl"]);
		writeFileSync(machine.path("/etc/disco/haproxy/haproxy.ctmpl"), released);
		await follow("Move from `haproxy.service`");
		await expectWaitForAgent();
	});
});
