import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type ClusterAgent, startCluster, type TestCluster } from "../cluster/cluster.ts";
import { newNetwork } from "../support/addresses.ts";
import { type Balancer, createBalancer } from "../support/balancer.ts";
import { type Background, background, eventually, succeed } from "../support/programs.ts";

/**
 * Runs Prometheus with the configuration, rules and dashboards in examples/observability. It scrapes a cluster of three
 * servers, a client agent and the three tools, while real failures raise its alerts.
 *
 * Three alerts are tested only with promtool (observability.test.ts), because no test can trigger them in seconds.
 * DiscoMainThreadBlocked needs minutes of load, DiscoWritesSlow needs slow disks, and DiscoChangesSlow needs changes
 * that take more than ten seconds, which are measured half a minute later.
 */

const prefix = newNetwork();
const host = `${prefix}.4`;
const example = "examples/observability";

/** The alerts that each group of failures raises. */
const toolsFail = [
	"DiscoCertificateExpires",
	"DiscoHaproxyOutdated",
	"DiscoRegistratorCutOff",
	"DiscoServiceDown",
	"DiscoServiceProtected",
	"DiscoServicesPending",
	"DiscoTemplateFailed",
	"DiscoTemplateNotReady",
];
const oneServerFails = ["DiscoAgentFailed", "DiscoNoReserve", "DiscoServerUnhealthy", "DiscoTargetDown"];
const twoServersFail = ["DiscoCommandDown", "DiscoNoLeader"];

let dir = "";
const path = (name: string) => join(dir, name);
const running: Background[] = [];
let cluster: TestCluster;
let balancer: Balancer;

function run(program: string, ...args: readonly string[]): Background {
	const started = background(program, args, { env: { CONSUL_HTTP_ADDR: `${host}:8500` } });
	running.push(started);
	return started;
}

const runTool = (name: string, ...args: readonly string[]) =>
	run(process.execPath, resolve(`dist/${name}.js`), ...args);

/** Creates or replaces the agents' HTTPS certificate. */
async function certify(days: number): Promise<void> {
	const create = [resolve("dist/disco.js"), "tls", "cert", "create", "-server", `-days=${days}`];
	const work = path(`valid-${days}`);
	mkdirSync(work);
	const ca = [`-ca=${path("consul-agent-ca.pem")}`, `-key=${path("consul-agent-ca-key.pem")}`];
	await succeed(process.execPath, [...create, ...ca], { cwd: work });
	renameSync(join(work, "dc1-server-consul-0-key.pem"), path("key.pem"));
	renameSync(join(work, "dc1-server-consul-0.pem"), path("cert.pem"));
}

/** Declares an instance of `api` for disco-registrator. */
function declare(name: string, port: number, environment: Readonly<Record<string, string>> = {}): void {
	const service = { image: "api", network_mode: "host", expose: [port], environment };
	writeFileSync(path("new.json"), JSON.stringify(service));
	renameSync(path("new.json"), path(`services/${name}.json`));
}

const runEnv = () => runTool("disco-env", "-http", `${host}:9503`, "-prefix", "app", "sleep", "1000");

async function startTools({ client }: ClusterAgent): Promise<void> {
	mkdirSync(path("services"));
	declare("api-1", 9001);
	const source = ["-source", `dir=${path("services")}`];
	runTool("disco-registrator", "-http", `${host}:9501`, "-ip", host, ...source, `consul://${host}:8500`);
	writeFileSync(path("haproxy.ctmpl"), balancer.template('{{ haproxyServers "api" }}'));
	writeFileSync(path("color.ctmpl"), '{{ key "app/color" }}');
	writeFileSync(
		path("template.hcl"),
		`template { source = "${path("haproxy.ctmpl")}" destination = "${balancer.file}" }
		template { source = "${path("color.ctmpl")}" destination = "${path("color")}" command = "grep -q blue ${path("color")}" }
		haproxy { socket = "${balancer.socket}" config = "${balancer.file}" reload = "${balancer.reloadCommand}" backend "api" { } }`,
	);
	await eventually("the instance", async () => (await client.catalog.service("api")).value.length === 1);
	runTool("disco-template", "-http", `${host}:9502`, "-config", path("template.hcl"));

	// A reload while HAProxy is starting would kill it.
	await eventually("HAProxy's file", () => balancer.reloads() === 1);
	await balancer.start();
}

/**
 * Starts Prometheus with the example's files. Only the intervals are shortened, along with the `for` of the alerts that
 * this test raises.
 */
function startPrometheus(): void {
	const raised = [...toolsFail, ...oneServerFails, ...twoServersFail].join("|");
	const rules = readFileSync(join(example, "alerts.yaml"), "utf8");
	const shorter = rules.replace(
		new RegExp(`(alert: (?:${raised})\n.*\n +for: )[1-9]\\w+`, "g"),
		(_, before: string) => `${before}5s`,
	);

	writeFileSync(path("alerts.yaml"), shorter);
	const agents = [1, 2, 3, 4].map((number) => `"${prefix}.${number}:8500"`).join(", ");
	const config = readFileSync(join(example, "prometheus.yaml"), "utf8")
		.replace('"HOST:8500"', agents)
		.replaceAll("HOST", host)
		.replace("ALERTS", path("alerts.yaml"))
		.replaceAll("15s", "1s");

	writeFileSync(path("prometheus.yaml"), config);
	const data = `--storage.tsdb.path=${path("data")}`;
	const listen = `--web.listen-address=${host}:9090`;
	run("prometheus", `--config.file=${path("prometheus.yaml")}`, data, listen);
}

type Sample = { readonly metric: Readonly<Record<string, string>>; readonly value: readonly [number, string] };

async function query(text: string): Promise<readonly Sample[]> {
	const response = await fetch(`http://${host}:9090/api/v1/query?query=${encodeURIComponent(text)}`);
	const reply = (await response.json()) as { readonly error?: string; readonly data: { readonly result: Sample[] } };
	if (!response.ok) throw new Error(`${text}: ${reply.error}`);
	return reply.data.result;
}

/** Returns the names of all alerts that have fired so far. */
async function firedAlerts(): Promise<readonly string[]> {
	const found = await query('count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10m]))');
	return found.map(({ metric }) => metric["alertname"] ?? "").sort();
}

async function expectAlerts(expected: readonly string[]): Promise<void> {
	await expect.poll(firedAlerts, { timeout: 40_000, interval: 500 }).toEqual(expect.arrayContaining([...expected]));
}

/** Returns the dashboard queries that return no data. */
async function emptyQueries(): Promise<readonly string[]> {
	const queries = ["servers", "changes"].flatMap((name) => {
		const text = readFileSync(join(example, `dashboards/${name}.json`), "utf8");
		const { panels } = JSON.parse(text) as { panels: { targets: { expr: string }[] }[] };
		return panels.flatMap(({ targets }) => targets.map(({ expr }) => expr.replaceAll("$__rate_interval", "1m")));
	});
	expect(queries.length).toBeGreaterThan(0);
	const responses = await Promise.all(queries.map(query));
	return queries.filter((_, at) => responses[at]?.length === 0);
}

async function setPay(client: ClusterAgent["client"], Status: "passing" | "critical"): Promise<void> {
	for (const id of ["1", "2", "3", "4"]) {
		await client.catalog.register({
			Node: `external-${id}`,
			Address: host,
			Service: { ID: "pay", Service: "pay", Port: 9100 },
			Check: { CheckID: "pay", Name: "pay", ServiceID: "pay", Status },
		});
	}
}

beforeEach(async () => {
	dir = mkdtempSync(join(tmpdir(), "disco-alerts-"));
	balancer = createBalancer(dir, `${host}:8080`);
	await succeed(process.execPath, [resolve("dist/disco.js"), "tls", "ca", "create"], { cwd: dir });
	await certify(365);
	const settings = [
		'telemetry { prometheus_retention_time = "60s" }',
		`tls { https { cert_file = "${path("cert.pem")}" key_file = "${path("key.pem")}" } }`,
		"protect = 0.3",
		// Keep the failed server as one of the three.
		"autopilot { cleanup_dead_servers = false }",
	];
	cluster = await startCluster(prefix, { multiplier: 3, args: settings.flatMap((setting) => ["-hcl", setting]) });
});

afterEach(async ({ task }) => {
	if (task.result?.state === "fail") for (const each of running) console.error(each.output());
	await Promise.all(running.splice(0).map((each) => each.stop()));
	await cluster.close();
	await balancer.kill();
	rmSync(dir, { recursive: true });
});

test("real failures raise the alerts, and a healthy cluster raises none", { timeout: 240_000 }, async () => {
	const { servers, clientAgent, leader } = cluster;
	const { client } = clientAgent;
	await client.kv.put("app/color", "blue");
	await setPay(client, "passing");
	const env = runEnv();
	await startTools(clientAgent);
	startPrometheus();
	// The dashboards show how long this change takes.
	declare("api-2", 9002);
	await eventually("ten answers of each program", async () => {
		const responses = await query("sum_over_time(up[5m])");
		return responses.length === 7 && responses.every(({ value }) => Number(value[1]) >= 10);
	});
	expect(await firedAlerts()).toEqual([]);

	const leading = await leader();
	const [first, second] = servers.filter((server) => server !== leading);
	await first?.end("SIGKILL");
	await balancer.kill();
	await client.kv.put("app/color", "red");
	await setPay(client, "critical");
	await certify(5);
	await client.agent.reload();
	// The agent rejects this check, because script checks are not enabled.
	declare("refused", 9003, { SERVICE_CHECK_SCRIPT: "true" });
	await expectAlerts(["DiscoServicesPending"]);
	rmSync(path("services"), { recursive: true });
	await expectAlerts([...toolsFail, ...oneServerFails]);

	// The leader measures changes half a minute after they happened.
	await expect.poll(emptyQueries, { timeout: 60_000, interval: 2_000 }).toEqual([]);

	// Without a leader, a newly started program gets no variables.
	await second?.end("SIGKILL");
	await env.stop();
	// The last server keeps responding for a moment: first as the leader, and then until its data is older than
	// `max_stale`.
	await expectAlerts(["DiscoNoLeader"]);
	runEnv();
	await expectAlerts(twoServersFail);
	expect(await firedAlerts()).toEqual([...toolsFail, ...oneServerFails, ...twoServersFail].sort());
});
