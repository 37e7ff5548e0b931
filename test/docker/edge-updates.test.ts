import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed, onTestFinished } from "vitest";
import { applicationMount } from "../support/application.mjs";
import { startCrowd } from "../support/crowd/index.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";
import { type SocketProxy, startSocketProxy } from "./socket-proxy.ts";

// Replaces applications, and disco-edge itself, on one machine. Docker is reached through a read-only proxy.

const machine = edgeMachine();
const dir = mkdtempSync(join(tmpdir(), "disco-edge-"));
const deliveries = join(dir, "deliveries");

/** An ordinary application: it needs a second to start, and closes its port half a second after the stop signal. */
const composeFile = `
services:
  web:
    image: edge-app:\${TAG}
    command: [node, /app.mjs]
    volumes: ["${dir}:/test", "${applicationMount}"]
    environment:
      SERVICE_5000_ROUTE: \${COMPOSE_PROJECT_NAME}.test
      VERSION: \${COMPOSE_PROJECT_NAME} \${TAG}
      START_MS: 1000
      STOP_MS: 500
      RESPONSE_MS: 10
      KEEP_ALIVE_MS: 5000
      FINISHES_REQUESTS: "true"
      DELIVERIES: /test/deliveries
`;
const compose = (project: string, tag: number, ...words: string[]) =>
	succeed("docker-compose", ["-f", join(dir, "compose.yaml"), ...words], {
		env: { COMPOSE_PROJECT_NAME: project, TAG: String(tag) },
	});

let proxy: SocketProxy;
const start = () => machine.start([], ["-e", `DOCKER_HOST=${proxy.address}`, "-e", "DISCO_LABELS=nginx-proxy,traefik"]);

beforeAll(async () => {
	writeFileSync(join(dir, "compose.yaml"), composeFile);
	for (const tag of [1, 2]) await machine.docker("tag", "node:24-trixie-slim", `edge-app:${tag}`);
	proxy = await startSocketProxy();
	await start();
	for (const project of ["shop", "blog"]) await compose(project, 1, "up", "-d");
}, 120_000);
beforeEach(() => onTestFailed(async () => console.error(await machine.logs())));
afterAll(async () => {
	await machine.remove("edge-nginx", "edge-traefik", "edge-guarded");
	for (const project of ["shop", "blog"]) await compose(project, 1, "down");
	proxy.close();
}, 120_000);

it("two Compose projects with the same image respond on their own hosts", async () => {
	await machine.answers("shop.test", "shop 1");
	await machine.answers("blog.test", "blog 1");
	expect(await machine.disco("catalog", "services")).toBe("blog-web\nconsul\nshop-web\n");
	expect(proxy.refused).toEqual([]);
}, 180_000);

it("docker compose up -d with a new image fails no request, and delivers no POST twice", async () => {
	const ca = readFileSync(await machine.authority(), "utf8");
	const sites = [{ url: "https://shop.test/", address: "127.0.0.1", ca }];
	const crowd = await startCrowd({ sites, perSecond: 300, openMax: 16, deliveries });
	onTestFinished(async () => void (await crowd.stop()));

	for (const tag of [2, 1, 2, 1, 2]) {
		await compose("shop", tag, "up", "-d");
		await eventually(`version ${tag} responds`, () => {
			const { version, count } = crowd.report().streak;
			return version === `shop ${tag}` && count >= 100;
		});
	}

	const { succeeded, failures, details } = await crowd.stop();
	console.info("succeeded:", succeeded);
	expect(failures, details).toEqual({});
}, 300_000);

it("serves containers with the labels of nginx-proxy and Traefik, but none with an unknown middleware", async () => {
	const router = (host: string) => [
		"-l",
		`traefik.http.routers.r.rule=Host(\`${host}\`)`,
		"-l",
		"traefik.http.routers.r.tls=true",
	];
	await machine.run("edge-guarded", ...router("guarded.test"), "-l", "traefik.http.routers.r.middlewares=sso@file");
	await machine.answers(
		"nginx.test",
		await machine.run("edge-nginx", "-e", "VIRTUAL_HOST=nginx.test", "-e", "ACME_HOST=nginx.test"),
	);
	await machine.answers("traefik.test", await machine.run("edge-traefik", ...router("traefik.test")));
	await machine.answers("guarded.test", "503");
}, 180_000);

it("starts its programs again, and a new container continues with the certificates", async () => {
	const ca = await machine.authority();
	const pidsOf = async (pattern: RegExp) =>
		(await machine.docker("top", "disco", "-eo", "pid,args"))
			.split("\n")
			.flatMap((line) => (pattern.test(line) ? [Number.parseInt(line, 10)] : []));
	const haproxies = await pidsOf(/haproxy.* -W /);
	const programs = await pidsOf(/disco(-template)?\.js (cluster|balancer)/);
	expect([haproxies.length > 0, programs.length]).toEqual([true, 2]);
	for (const pid of programs) process.kill(pid, "SIGKILL");
	await eventually(
		"a new HAProxy has replaced the old one",
		async () => !(await pidsOf(/haproxy.* -W /)).some((pid) => haproxies.includes(pid)),
	);
	const check = ["sh", "/opt/disco/health-check.sh", "/dev/disco-health.sock"];
	await eventually("a passed check", () => machine.docker("exec", "disco", ...check));
	await machine.answers("blog.test", "blog 1", ca);

	await machine.docker("restart", "disco");
	await machine.answers("blog.test", "blog 1", ca);
	await machine.docker("stop", "disco");
	expect(await machine.docker("inspect", "-f", "{{.State.ExitCode}}", "disco")).toBe("0\n");
	await machine.docker("rm", "disco");
	await compose("blog", 2, "up", "-d");
	await start();
	await machine.answers("blog.test", "blog 2", ca);

	await compose("blog", 2, "down");
	expect((await outcome("docker", ["network", "inspect", "blog_default"])).exitCode).toBe(1);
}, 300_000);
