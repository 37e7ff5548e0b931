import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chromium } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type Background, background, eventually, outcome } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Tests DISCO_NOTIFY, DISCO_UI and DISCO_METRICS with ntfy, Chromium and Prometheus, in the network of the test's
// engine.

const machine = edgeMachine();
const socket = `${process.env["DOCKER_HOST"]?.replace("unix://", "")}:/var/run/docker.sock`;
const dir = mkdtempSync(join(tmpdir(), "disco-monitoring-"));
const topic = "http://127.0.0.1:9481/secret-topic";
const running: Background[] = [];
const text = async (url: string) => (await fetch(url)).text();
const messages = () => text(`${topic}/raw?poll=1`);

beforeAll(async () => {
	const job = { job_name: "disco-edge", scrape_interval: "1s", static_configs: [{ targets: ["127.0.0.1:9480"] }] };
	writeFileSync(join(dir, "prometheus.yaml"), JSON.stringify({ scrape_configs: [job] }));
	running.push(
		background("ntfy", ["serve", "--listen-http=127.0.0.1:9481", "--visitor-request-limit-exempt-hosts=127.0.0.1"]),
		background("prometheus", [
			`--config.file=${dir}/prometheus.yaml`,
			`--storage.tsdb.path=${dir}/data`,
			"--web.listen-address=127.0.0.1:9482",
		]),
	);

	const variables = [`DISCO_NOTIFY=ntfy+${topic}`, "DISCO_UI=disco.localhost", "DISCO_METRICS=127.0.0.1:9480"];
	await machine.start([], ["-v", socket, ...variables.flatMap((each) => ["-e", each])]);
	await machine.answers("shop.test", await machine.run("edge-shop", "-e", "SERVICE_ROUTE=shop.test"));
	await machine.docker("kill", "edge-shop");
}, 120_000);

afterAll(async () => {
	await Promise.all(running.map((each) => each.stop()));
	await machine.remove("edge-shop");
	rmSync(dir, { recursive: true });
}, 60_000);

const uiStatus = async () =>
	(await outcome("curl", ["-sko/dev/null", "-m3", "-w%{http_code}", "https://disco.localhost/ui/"])).stdout;

it("the web UI asks visitors for a token, and the address of disco ui logs in", async () => {
	await eventually("the route", async () => (await uiStatus()) === "200");
	const browser = await chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args: ["--no-sandbox"] });
	try {
		const page = await browser.newPage({ ignoreHTTPSErrors: true });
		await page.goto("https://disco.localhost/");
		await page.getByRole("button", { name: "Log in" }).waitFor();
		expect((await page.goto("https://disco.localhost/v1/status/peers"))?.status()).toBe(403);
		await page.goto(/https:\S+/.exec(await machine.disco("ui"))?.[0] ?? "");
		await page.getByText("shop.test").first().waitFor();
	} finally {
		await browser.close();
	}
}, 120_000);

it("Prometheus has all three programs, and data for each panel about routes", async () => {
	const dashboard = readFileSync("examples/observability/dashboards/routes.json", "utf8");
	const { panels } = JSON.parse(dashboard) as { panels: { targets: { expr: string }[] }[] };
	const queries = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr.replaceAll("$__rate_interval", "1m")));

	for (const query of [
		// The ejections panel hides instances that are not ejected.
		...queries.map((query) => query.replace(/(_ejected\)) > 0$/, "$1 == 0")),
		"sum(disco_edge_program_up) == 3",
		"count(process_resident_memory_bytes) == 3",
		'consul_problems{code="route-down"}',
	]) {
		await eventually(query, async () => {
			await uiStatus();
			return (await text(`http://127.0.0.1:9482/api/v1/query?query=${encodeURIComponent(query)}`)).includes('"value"');
		});
	}
}, 120_000);

it("ntfy gets the sample and the dead site, and the log lacks the topic", async () => {
	expect(await machine.docker("exec", "-e", "DISCO_NOTIFY=", "disco", "disco", "notify", "test")).toContain(
		"Sent a sample",
	);
	await eventually("the message", async () => (await messages()).includes("Failure: route shop.test"), 90_000);
	expect(await messages()).toContain("This is a test");
	expect(await machine.logs()).not.toContain("secret-topic");
}, 120_000);

it("the next container reports the end, and withdraws the UI without DISCO_UI", async () => {
	await machine.docker("stop", "disco");
	await machine.docker("rm", "disco");
	await machine.docker("start", "edge-shop");
	await machine.start([], ["-v", socket, "-e", `DISCO_NOTIFY=ntfy+${topic}`]);
	await eventually("the message", async () => (await messages()).includes("Ended: route shop.test"), 90_000);
	expect((await messages()).match(/Failure: route shop/g)).toHaveLength(1);
	expect(await machine.disco("catalog", "services")).not.toContain("disco-ui");
}, 120_000);
