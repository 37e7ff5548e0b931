import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed } from "vitest";
import { findPageCommand, readBlocks } from "../documents/pages.ts";
import { succeed } from "../support/programs.ts";
import { SystemdMachine } from "./systemd-machine.ts";

// Adds disco to the distribution's nginx and HAProxy, as docs/topics/templates.md says. Each test continues with the
// machine of the previous one.

const page = "docs/topics/templates.md";
const nginxHeading = "Keep nginx's config up to date with your containers";
const machine = new SystemdMachine();

const generatedFile = "/etc/nginx/conf.d/disco-upstreams.conf";
const template = "/etc/disco/upstreams/upstreams.ctmpl";
const askApi = "curl -sS -m 20 http://127.0.0.1:8081/";

/** The user's sites. One sends its requests to containers, and the other has nothing to do with disco. */
const sites = `
server { listen 127.0.0.1:8081; location / { proxy_pass http://api; } }
server { listen 127.0.0.1:8082; return 200 "blog"; }
`;

/** Asks both sites from the moment at which nginx has started, and logs one line for each response. */
const visitorScript = `
while :; do
	for port in 8081 8082; do
		response=$(curl -s -m 20 -w ' %{http_code}' http://127.0.0.1:$port/)
		echo $port $response >>/root/visits
	done
	sleep 0.05
done`;
const visitorUnit = `
[Unit]
After=nginx.service
[Service]
ExecStart=sh -f /root/visitor
[Install]
WantedBy=multi-user.target`;

const follow = (heading: string, at = 0) => machine.run(readBlocks(page, "bash", heading)[at] ?? "false");
const addressOf = (name: string) => machine.run(`docker inspect -f '{{.NetworkSettings.IPAddress}}' ${name}`);
const runContainer = (name: string, options = "") =>
	machine.run(`docker run -d --name ${name} -h ${name}-host ${options} disco-demo-api`);

const readVisits = () => readFileSync(machine.path("/root/visits"), "utf8").split("\n").slice(0, -1);

/** Waits until the visitor has made twenty more requests, and returns them. */
async function awaitVisits(): Promise<string[]> {
	const from = readVisits().length;
	await expect.poll(() => readVisits().length, { timeout: 90_000 }).toBeGreaterThan(from + 20);
	return readVisits().slice(from);
}

async function reboot(): Promise<void> {
	await machine.cutPower();
	await machine.boot();
}

const killDocker = "systemctl kill --kill-who=main -s KILL docker";

async function crashDocker(): Promise<void> {
	await machine.run(`systemctl reset-failed docker; ${killDocker}`);
	await machine.shows("docker inspect -f '{{.State.Status}}' api admin", "exited\nexited");
}

/** Crashes Docker until systemd gives up. The agent outlives that, and still has the old addresses. */
async function exhaustDocker(): Promise<void> {
	const dropIn = "/run/systemd/system/docker.service.d";
	await machine.run(`docker start disco; until ${askApi} | grep api-host; do sleep 0.1; done
		docker update --restart no disco
		mkdir -p ${dropIn}; printf '[Service]\\nExecStartPre=false\\n' >${dropIn}/fail.conf
		systemctl daemon-reload; ${killDocker}`);
	await machine.shows("journalctl -b -u docker", "Start request repeated too quickly");
	await awaitVisits();

	await machine.run(`rm -r ${dropIn}; systemctl daemon-reload; systemctl reset-failed; systemctl start docker
		docker update --restart unless-stopped disco`);
}

/** Gives the address of `api` to `admin` across a restart. The agent stays down, so that it cannot correct the file. */
async function swapAddresses(restart: () => Promise<unknown>): Promise<void> {
	const before = { api: await addressOf("api"), admin: await addressOf("admin") };
	await machine.run("docker stop disco");
	await restart();

	await machine.run(before.api < before.admin ? "docker start admin api" : "docker start api admin");
	await machine.shows(`curl -fsS ${before.api}:5000`, "admin-host");
}

beforeAll(async () => {
	await machine.boot();
	const images = ["disco-edge", "disco-demo-api"];
	await succeed("docker", ["save", "-o", machine.path("/root/images.tar"), ...images], { timeoutMs: 300_000 });
	await machine.run("systemctl enable --now docker nginx; docker load -i images.tar; rm images.tar");
	for (const beginning of ["docker run -d", "docker run --rm", "disco login"])
		await machine.run(findPageCommand("README.md", beginning));

	await runContainer("api", "-e SERVICE_5000_NAME=api");
	await runContainer("admin");
	await follow("A token for disco-template");
});
beforeEach(() => onTestFailed(async () => console.error(await machine.run("journalctl -n 80"))));
afterAll(() => machine.remove());

it("the distribution's HAProxy follows the containers without a reload", async () => {
	const heading = "HAProxy with your own template";
	const own = "defaults\n\tmode http\nfrontend web\n\tbind 127.0.0.1:8083\n\tdefault_backend api\n";
	const lines = readBlocks(page, "text", heading).join("");
	writeFileSync(machine.path("/etc/haproxy/haproxy.ctmpl"), `${lines.replace("defaults\n", "$&\tmode http\n")}${own}`);
	writeFileSync(machine.path("/root/line"), readBlocks(page, "bash", heading).join(""));
	await machine.run("systemctl start haproxy; systemd-run -u line -E PATH bash /root/line");

	const ask = "curl -fsS http://127.0.0.1:8083/";
	await machine.shows(ask, "api-host");
	const workers = "pgrep -n -P $(systemctl show -P MainPID haproxy)";
	const before = await machine.run(workers);
	await runContainer("second", "-e SERVICE_5000_NAME=api");
	await machine.shows(ask, "second-host");
	expect(await machine.run(workers)).toBe(before);

	await machine.run("docker rm -f second; systemctl stop line haproxy");
});

describe("the distribution's nginx", () => {
	it("gets one file in place of the user's upstream, and follows the containers", async () => {
		const site = machine.path("/etc/nginx/sites-enabled/own");
		writeFileSync(site, `upstream api { server 127.0.0.1:1; }${sites}`);
		writeFileSync(machine.path("/root/visitor"), visitorScript);
		writeFileSync(machine.path("/etc/systemd/system/visitor.service"), visitorUnit);
		await machine.run("systemctl restart nginx; systemctl enable --now visitor");

		writeFileSync(site, sites);
		await follow(nginxHeading);
		await follow(nginxHeading, 1);
		await machine.shows(askApi, "api-host");

		await runContainer("second", "-e SERVICE_5000_NAME=api");
		await machine.shows(askApi, "second-host");
		await machine.run("docker stop second; docker rm second");
		await machine.shows(`grep -c 'server ' ${generatedFile}`, "1");
		expect(await machine.run("journalctl -u disco-upstreams")).not.toMatch(/\[(WARN|ERR\w*)\]/);
		await machine.shows("disco status");
	});

	it("loses no request while disco-template and the agent restart", async () => {
		const from = readVisits().length;
		await machine.run("systemctl restart disco-upstreams; docker restart disco");
		await machine.shows("disco status");
		await awaitVisits();
		expect(readVisits().filter((line, at) => at >= from && !line.endsWith(" 200"))).toEqual([]);
	});

	it("keeps a valid file if the template loses an upstream that a site uses", async () => {
		await machine.run(`sed -i 's/^upstream api /upstream gone /' ${template}`);
		await follow(nginxHeading, 2);
		await machine.shows("journalctl -u disco-upstreams", 'host not found in upstream "api"');
		await machine.shows("nginx -t");

		await machine.run(`sed -i 's/^upstream gone /upstream api /' ${template}`);
		await follow(nginxHeading, 2);
		await machine.shows("disco status");
	});

	it("catches up after another site's mistake is fixed", async () => {
		await machine.run("echo 'nonsense;' >/etc/nginx/sites-enabled/broken");
		await runContainer("second", "-e SERVICE_5000_NAME=api");
		await machine.shows("journalctl -u disco-upstreams", 'unknown directive "nonsense"');
		await machine.shows("! disco status");

		await machine.run("rm /etc/nginx/sites-enabled/broken; systemctl reload disco-upstreams");
		await machine.shows(askApi, "second-host");
		await machine.run("docker rm -f second");
		await machine.shows(`grep -c 'server ' ${generatedFile}`, "1");
	});

	it.each([
		["a reboot", 5, reboot],
		["a crash of Docker", 5, crashDocker],
		["a restart of Docker", 3, () => machine.run("systemctl reset-failed docker; systemctl restart docker")],
		[
			"a stop of Docker",
			1,
			() => machine.run("systemctl reset-failed docker; systemctl stop docker; systemctl start docker"),
		],
		["a crash that Docker does not recover from", 1, exhaustDocker],
	])("sends no request to another container, and keeps the other site up, after %s", async (name, rounds, restart) => {
		const from = readVisits().length;
		for (let round = 0; round < rounds; round++) {
			await swapAddresses(restart);
			expect((await awaitVisits()).filter((line) => line.startsWith("8081") && !line.endsWith(" 502"))).toEqual([]);

			await machine.run("docker start disco");
			await machine.shows(askApi, "api-host");
		}

		const visits = readVisits().slice(from);
		const ofBlog = visits.filter((line) => line.startsWith("8082"));
		console.info(`${name}: ${visits.length - ofBlog.length} requests for api, ${ofBlog.length} for the other site`);
		expect(visits.filter((line) => line.includes("admin-host"))).toEqual([]);
		expect(ofBlog.filter((line) => line !== "8082 blog 200")).toEqual([]);
	});

	it("sends requests to another container without the unit that marks them", async () => {
		await machine.run(`sed -i 's/^ExecStart=.*/ExecStart=true/' /etc/systemd/system/disco-upstreams-forget.service
			systemctl daemon-reload`);
		await swapAddresses(crashDocker);
		expect((await awaitVisits()).join()).toContain("admin-host");
	});
});
