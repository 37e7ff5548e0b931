import { copyFileSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from "vitest";
import { findPageCommand, readBlocks } from "../documents/pages.ts";
import { isExploring } from "../support/long.ts";
import { succeed } from "../support/programs.ts";
import { programPath, toolsDir } from "../support/tools.ts";
import { SystemdMachine } from "./systemd-machine.ts";

// Follows docs/recipes/run-permanently.md. Each test continues with the machine of the previous one.

const page = "docs/recipes/run-permanently.md";
const templatesPage = "docs/topics/templates.md";
const machine = new SystemdMachine();

const ask = "curl -fsS -m 5 http://api.localhost:8080/";
const askFlask = "curl -fsS http://127.0.0.1:5000/api/hello";
const refused = /Failed to connect/;

const journalOf = (proxy: ProxyName) => `journalctl -b -u disco-${proxy}-template -u disco-${proxy}`;

type ProxyName = "haproxy" | "nginx";
const proxies = [
	{ proxy: "haproxy", imageUser: "99" },
	{ proxy: "nginx", imageUser: "101" },
] as const;
/** How often each kind of restart is tried. */
const rounds = isExploring ? 5 : 1;

/** The host names with which the two containers respond. */
let api = "";
let other = "";

function block(heading: string, at = 0): string {
	const text = readBlocks(page, "bash", heading)[at];
	if (text === undefined) throw new Error(`"${heading}" in ${page} has no block ${at}`);
	return text;
}

const follow = (heading: string, at = 0) => machine.run(block(heading, at));
const blockFor = (proxy: ProxyName, heading: string, at = 0) =>
	`${block("Choose the proxy").replace("=haproxy", `=${proxy}`)}\n${block(heading, at)}`;
const addressOf = (name: string) => machine.run(`docker inspect -f '{{.NetworkSettings.IPAddress}}' ${name}`);

async function reboot(): Promise<void> {
	await machine.cutPower();
	await machine.boot();
}

async function crashDocker(): Promise<void> {
	await machine.run("systemctl reset-failed docker; systemctl kill --kill-who=main -s KILL docker");
	await machine.shows("docker inspect -f '{{.State.Status}}' api other", "exited\nexited");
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
async function expectWaitForAgent(): Promise<void> {
	await expect(machine.run(ask)).rejects.toThrow(refused);
	expect(await machine.run(`docker start disco; until ${ask}; do sleep 0.05; done`)).toContain(api);
}

/** Asserts that only this user has a process that listens on the port, and that the port is on loopback. */
async function expectListener(port: number, user: string): Promise<void> {
	const sockets = await machine.run(`ss -Hltnp sport = ${port}`);
	expect(sockets).toContain(`127.0.0.1:${port}`);
	expect(await machine.run(`ps -o user= -p ${sockets.match(/(?<=pid=)\d+/g)?.join()} | sort -u`)).toBe(user);
}

/** Adds and removes a container, for which only nginx needs new processes. */
async function expectInstance(proxy: ProxyName): Promise<void> {
	const listener = "ss -Hltnp sport = 8080 | grep -o 'pid=[0-9]*' | sort -V | tail -n 1";
	const before = await machine.run(listener);

	await machine.run("docker run -d --name second -h second -e SERVICE_5000_NAME=api disco-demo-api");
	await machine.shows(ask, "second");
	await machine.run("docker stop second; docker rm second");
	expect((await machine.run(listener)) === before).toBe(proxy === "haproxy");
}

/** Makes an edit that the proxy rejects, and then replaces it with the template's lines for HTTPS. */
async function expectEdits(proxy: ProxyName, setup: { dir: string; user: string; apply: string; log: string }) {
	const { dir, user, apply, log } = setup;
	const template = `${dir}/${proxy}.ctmpl`;
	await machine.run(`sed -i '1i nonsense;' ${template}\n${apply}`);
	await machine.shows(log, proxy === "haproxy" ? "unknown keyword 'nonsense;'" : 'unknown directive "nonsense"');
	expect(await machine.run(ask)).toContain(api);

	await machine.run(`install -o ${user} -m 400 site.pem ${dir}
		sed -i -E '/^nonsense/d; s/# (bind|listen|ssl_)/\\1/' ${template}\n${apply}`);
	await machine.shows("curl -fsSk https://api.localhost:8443/", api);
}

/** Creates a stand-in for nginx's official image, with Debian 13, conda-forge's nginx and the user 101. */
async function importNginxImage(): Promise<void> {
	const program = realpathSync(programPath("nginx-newest"));
	const [archive, root] = [machine.path("/root/nginx.tar"), join(toolsDir, "images/node")];
	const libraries = ["-C", dirname(dirname(program)), "--transform=s,^,usr/local/,S", "sbin/nginx", "lib"];
	await succeed("tar", ["-cf", archive, "-C", root, "--exclude=./usr/local", "."]);
	await succeed("tar", ["-rf", archive, ...libraries]);
	await machine.run("docker import nginx.tar nginx:1.30-trixie; rm nginx.tar");
}

beforeAll(async () => {
	await machine.boot();
	const images = ["disco-edge", "disco-demo-api", "haproxy:3.2-trixie"];
	await succeed("docker", ["save", "-o", machine.path("/root/images.tar"), ...images], { timeoutMs: 300_000 });
	copyFileSync(join(toolsDir, "bin/docker-compose"), machine.path("/root/.docker/cli-plugins/docker-compose"));
	const pem = machine.path("/root/site.pem");
	await succeed("openssl", ["req", "-x509", "-nodes", "-subj", "/CN=api.localhost", "-keyout", pem, "-out", pem]);

	await machine.run("systemctl enable --now docker haproxy; docker load -i images.tar");
	await importNginxImage();
	for (const beginning of ["docker run -d", "docker run --rm", "disco login"])
		await machine.run(findPageCommand("README.md", beginning));

	api = (await follow("The container")).slice(0, 12);
	other = (await machine.run("docker run -d --name other --restart unless-stopped disco-demo-api")).slice(0, 12);
	for (const { proxy } of proxies) await machine.run(blockFor(proxy, "A token for disco-template"));
});
beforeEach(() =>
	onTestFailed(async () =>
		console.error(
			await machine.run("journalctl -n 60; docker ps -aq -f name=compose | xargs -rn1 docker logs -n 40 2>&1"),
		),
	),
);
afterAll(() => machine.remove());

it("Flask runs without root, and follows changes", async () => {
	expect(await follow("The program")).toContain("Hello");
	await expectListener(5000, await machine.run("systemctl show -P UID api"));
	expect(await machine.run("stat -c '%U %a' /etc/disco/*.token | sort -u")).toBe("root 600");

	await machine.run("disco kv put service/api/prod/GREETING Welcome");
	await machine.shows(askFlask, "Welcome");
});

describe.each(proxies)("$proxy with systemd", ({ proxy }) => {
	const heading = "The proxy with systemd";
	const [unit, dir, journal] = [`disco-${proxy}`, `/etc/disco/${proxy}`, journalOf(proxy)];
	const template = `${dir}/${proxy}.ctmpl`;
	const apply = blockFor(proxy, heading, 1);

	it("runs without root, and follows changes", async () => {
		expect(await machine.run(blockFor(proxy, heading))).toContain(api);
		await expectListener(8080, proxy);

		await expectInstance(proxy);
		expect(await machine.run(`journalctl -u ${unit}-template`)).not.toMatch(/\[(WARN|ERR\w*)\]/);
		await machine.shows("disco status");
	});

	it("edits are checked and applied, including a port below 1024", async () => {
		await expectEdits(proxy, { dir, user: proxy, apply, log: journal });

		await machine.run(`sed -i s/:8443/:444/ ${template}\n${apply}`);
		await machine.shows("curl -fsSk https://api.localhost:444/", api);
	});

	it("keeps serving after an edit with a port that is in use, and takes the corrected one", async () => {
		await machine.run(`sed -i s/:444/:5000/ ${template}\n${apply}`);
		await machine.shows(journal, "Address already in use");
		await machine.shows(ask, api);

		await machine.run(`sed -i s/:5000/:8443/ ${template}\n${apply}`);
		await machine.shows("curl -fsSk https://api.localhost:8443/", api);
	});

	it("outlives disco-template, and returns after a crash without the agent", async () => {
		const mainPid = `systemctl show -P MainPID ${unit}`;
		const before = await machine.run(mainPid);
		await machine.run(`systemctl kill -s KILL ${unit}-template; ${ask}`);
		await machine.run(`disco services register -name web -address ${await addressOf("other")} -port 5000`);
		await machine.shows("curl -fsS http://web.localhost:8080/", other);
		expect(await machine.run(mainPid)).toBe(before);

		await machine.run(`docker stop disco; systemctl kill --kill-who=main -s KILL ${unit}`);
		await machine.shows(`test "$(${mainPid})" != ${before}; ${ask}`, api);
		await machine.run("docker start disco");
	});

	if (proxy === "haproxy") {
		it("the servers follow the catalog after a restart with a broken template", async () => {
			await machine.run(`sed -i '1i {{ env }}' ${template}; systemctl restart ${unit}-template`);
			await machine.shows(journal, "wrong number of args");
			await machine.shows(`disco services register -name web -address ${await addressOf("api")} -port 5000`);
			await machine.shows("curl -fsS http://web.localhost:8080/", api);
			await machine.run(`sed -i 1d ${template}; systemctl reload ${unit}-template`);
		});
	}

	it("everything returns after a power cut", async () => {
		await reboot();
		await machine.shows(ask, api);
		await machine.shows(askFlask, "Welcome");
	});

	it.each([
		["a reboot", rounds, reboot],
		["a restart of Docker", 1, () => machine.run("systemctl restart docker")],
		["a stop of Docker", 1, () => machine.run("systemctl stop docker; systemctl start docker")],
		["a crash of Docker", rounds, crashDocker],
	])("no request reaches the wrong container after %s", async (_name, times, restart) => {
		for (let round = 0; round < times; round++) {
			await swapAddresses(restart);
			await machine.run(`systemctl start ${unit}`);
			await expectWaitForAgent();
		}
	});

	it("the units stop without a failure, and start again", async () => {
		await machine.run(blockFor(proxy, heading, 2));
		expect(await machine.run("systemctl list-units --failed --no-legend 'disco-*'")).toBe("");
		await expect(machine.run(ask)).rejects.toThrow(refused);

		await machine.run(`systemctl start ${unit}-template`);
		await machine.shows(ask, api);
		await machine.run(blockFor(proxy, heading, 2));
	});
});

it("Flask's unit stops without a failure", async () => {
	expect(await machine.run("systemctl stop api; systemctl list-units --failed --no-legend api.service")).toBe("");
});

describe.each(proxies)("$proxy with Compose", ({ proxy, imageUser }) => {
	const [project, container] = [`${proxy}-compose`, `${proxy}-compose-${proxy}-1`];
	const log = `cd ${project}; docker compose logs 2>&1`;

	it("runs without root, and follows changes and edits", async () => {
		expect(await machine.run(blockFor(proxy, "The proxy with Compose"))).toContain(api);
		await expectListener(8080, await machine.run(`id -nu ${imageUser} 2>/dev/null || echo ${imageUser}`));
		await expectInstance(proxy);
		await expectEdits(proxy, { dir: `${project}/config`, user: imageUser, apply: "", log });
		await machine.shows("disco status");
	});

	it("returns after a crash", async () => {
		const init = await machine.run(`docker inspect -f '{{.State.Pid}}' ${container}`);
		await machine.run(`kill -KILL $(pgrep --ns ${init} --nslist pid --oldest -x ${proxy})`);
		await machine.shows(`docker inspect -f '{{.RestartCount}}' ${container}`, "1");
		await machine.shows(ask, api);
	});

	it.each([
		["a reboot", reboot],
		["a crash of Docker", crashDocker],
	])("no request reaches the wrong container after %s", async (_name, restart) => {
		for (let round = 0; round < rounds; round++) {
			await swapAddresses(restart);
			await machine.shows(`docker exec ${container} sh -c 'test -z "$(ls)"'`);
			await expectWaitForAgent();
		}
	});

	it("a request in progress survives the stop", async () => {
		const response = await machine.run(`cd ${project}
			${ask}slow?seconds=3 -N -m 60 | { read -r; docker compose down </dev/null; cat; }`);
		expect(response).toContain("30/30");
	});
});

describe("with the distribution's units", () => {
	it("haproxy.hcl works until containers swap addresses, and the move to the shipped units fixes that", async () => {
		const [unit = ""] = readBlocks(templatesPage, "ini", "Run disco-template as a systemd service");
		writeFileSync(machine.path("/etc/systemd/system/site-template.service"), unit);
		await machine.run(readBlocks(templatesPage, "bash", "A token for disco-template").join(""));
		await machine.run(`cp /usr/local/lib/disco/examples/haproxy/haproxy.ctmpl /etc/disco
			cp /usr/local/lib/disco/examples/haproxy/haproxy.hcl /etc/disco/site.hcl
			printf '%s\\n' [Service] WorkingDirectory=/etc/disco Environment=HAPROXY_SOCKET_DIR=/run/haproxy \
				>>/etc/systemd/system/site-template.service
			systemctl daemon-reload; systemctl enable --now site-template`);
		await machine.shows(ask, api);
		await swapAddresses(reboot);
		await machine.shows(ask, other);

		const released = await succeed("git", ["show", "162cc444:examples/haproxy/haproxy.ctmpl"]);
		writeFileSync(machine.path("/etc/disco/haproxy/haproxy.ctmpl"), released);
		await follow("Move from `haproxy.service`");
		await expectWaitForAgent();
	});
});
