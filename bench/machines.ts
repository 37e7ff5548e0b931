/**
 * Measures three machines with disco-edge, each with its own Docker engine. Needs root and
 * `npm run tools -- bench`.
 *
 *   npm run bench -- machines [throughput] [starts] [replacements] [power]
 */
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ThreeMachines } from "../test/docker/edge-cluster.ts";
import { newDir, writeCertificate } from "../test/routes/support.ts";
import { Browser } from "../test/support/crowd/browser.ts";
import { type CrowdOptions, type Site, startCrowd, type Visit } from "../test/support/crowd/index.ts";
import { startKnot, type TestNameServer } from "../test/support/name-servers.ts";
import { eventually, succeed } from "../test/support/programs.ts";
import { programPath } from "../test/support/tools.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "./private-engine.ts";
import { cpuMs } from "./process-figures.ts";
import { comparison, figure } from "./report/cells.ts";
import { report } from "./report/table.ts";

const baseImage = "haproxy:3.2-trixie";
const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
/** A site that a machine does not serve within this time after its container's start counts as stalled. */
const servedWithinMs = 30_000;
/** The container goes to each of the `machines` in turn. Visitors enter at machine 0. */
const changes = [
	{ title: "is replaced", machines: [1], startSeconds: 0 },
	{ title: "is replaced by one that listens after 5 s", machines: [1], startSeconds: 5 },
	{ title: "is moved to another machine", machines: [0, 1, 2], startSeconds: 0 },
] as const;

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/machines.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

const cluster = new ThreeMachines("203.0.113");
const { at, addressOf } = cluster;
const dir = newDir();
const file = (name: string, text: string) => {
	writeFileSync(join(dir.path, name), text);
	return join(dir.path, name);
};
// The application logs its POSTs, and accepts requests for half a second after its stop signal.
const application = file(
	"app.cfg",
	`global\n maxconn 4000\n nbthread 1\n grace 500ms\nfrontend app\n mode http\n timeout client 5m\n bind :8000\n log stdout format raw local0\n log-format %[var(txn.order)]
 http-request set-var(txn.order) req.hdr(x-order)\n http-request set-log-level silent unless METH_POST
 http-request return content-type text/plain string app hdr x-instance app\n`,
);
const powerHost = "power.example.org";
const rows: (readonly string[])[] = [];
let knot!: TestNameServer;
try {
	await provideEdgeImage();
	await cluster.start(baseImage);
	const zones = { "example.org": ["ns A 127.0.0.1"] };
	knot = await startKnot({ host: "203.0.113.100", port: 53, dir: dir.path, zones });
	const variables = { ...knot.env, DISCO_DNS_PROVIDER: "rfc2136", DISCO_DNS_RECORDS: powerHost };
	await cluster.formCluster("--no-healthcheck", ...Object.entries(variables).map((each) => `-e${each.join("=")}`));
	await cluster.allVote();
	for (const [name, measure] of Object.entries({ throughput, starts, replacements, power }))
		if (process.argv.length === 2 || process.argv.includes(name)) await measure();
	report({ name: "Three machines", head: ["", "disco-edge"], rows });
} catch (error) {
	for (const machine of cluster.all) console.error(await machine.logs());
	throw error;
} finally {
	await knot?.stop();
	await cluster.stop();
	dir.remove();
}

/** Creates a container for the service that is served at `NAME.example.org`, and returns its ID. */
async function create(
	machine: number,
	name: string,
	config = application,
	more: readonly string[] = [],
	startSeconds = 0,
): Promise<string> {
	const options = [
		`-eSERVICE_8000_NAME=${name}`,
		`-eSERVICE_8000_ROUTE=http://${name}.example.org`,
		"--stop-signal=USR1",
		`-v${config}:/app.cfg`,
		...more,
	];
	const command = `sleep ${startSeconds}; exec haproxy -db -f /app.cfg`;
	return (await at(machine).docker("create", ...options, baseImage, "sh", "-c", command)).trim();
}

async function run(machine: number, name: string, more: readonly string[] = []): Promise<string> {
	const id = await create(machine, name, application, more);
	await Promise.all([at(machine).docker("start", id), servedByAll(name)]);
	return id;
}

function siteAt(machine: number, name: string, port = 80): Site {
	return { url: `http://${name}.example.org/`, address: `${addressOf(machine)}:${port}` };
}

/** Starts a crowd that sends a request every 10 ms. */
function visit(sites: readonly Site[], options: Omit<CrowdOptions, "sites">) {
	return startCrowd({ sites, perSecond: 100, patienceMs: 30_000, ...options });
}

/** Like `findServedMs`, but tries for five minutes, which is enough for an overloaded machine to recover. */
function servedByAll(name: string): Promise<number> {
	return eventually(`${name} at all machines`, () => findServedMs(name), 300_000);
}

/**
 * Returns the time at which the last machine sent its first response, as a `performance.now` value. Returns undefined
 * if a machine sends none within `servedWithinMs`.
 */
async function findServedMs(name: string): Promise<number | undefined> {
	const deadlineMs = performance.now() + servedWithinMs;
	const times = new Map<Site, number>();
	const onVisit = ({ site, failure }: Visit) => {
		if (failure === undefined && !times.has(site)) times.set(site, performance.now());
	};

	const crowd = await visit(
		[0, 1, 2].map((machine) => siteAt(machine, name)),
		{ kinds: ["kept"], onVisit },
	);
	while (times.size < 3 && performance.now() < deadlineMs) await sleep(20);
	const lastMs = times.size === 3 ? Math.max(...times.values()) : undefined;
	await crowd.stop();
	return lastMs;
}

async function pidsOf(machine: number, container: string): Promise<number[]> {
	return ((await at(machine).docker("top", container, "-o", "pid")).match(/\d+/g) ?? []).map(Number);
}

/** Starts Traefik on port 9080 of a machine, with one route to `url`. */
async function startTraefik(machine: number, url: string, ca: string): Promise<void> {
	const http = {
		routers: { load: { rule: "Host(`load.example.org`)", service: "load" } },
		services: { load: { loadBalancer: { servers: [{ url }], serversTransport: "verified" } } },
		serversTransports: { verified: { serverName: "load.example.org", rootCAs: [ca], maxIdleConnsPerHost: 200 } },
	};
	const routes = file(`traefik${machine}.yaml`, JSON.stringify({ http }));

	const options = ["--name=traefik", "--network=host", `-v${programPath("traefik")}:/traefik:ro`];
	const flags = [
		"--global.checkNewVersion=false",
		"--global.sendAnonymousUsage=false",
		"--entryPoints.web.address=:9080",
		"--providers.file.filename=/routes.yaml",
	];
	await at(machine).docker("run", "-d", ...options, `-v${routes}:/routes.yaml`, baseImage, "/traefik", ...flags);
	const browser = new Browser(siteAt(machine, "load", 9080), "fresh");
	await eventually("Traefik", async () => (await browser.visit(30_000)).status === 200);
}

/**
 * Compares the mTLS link with Traefik, which reaches the container over TLS at a published port. The container then
 * decrypts the requests itself, so its CPU time counts for all contenders.
 */
async function throughput(): Promise<void> {
	const { ca } = writeCertificate(dir.path, ["load.example.org"]);
	const tlsListener = " bind :8443 ssl crt /site.pem alpn http/1.1\n";
	const config = file("load.cfg", readFileSync(application, "utf8") + tlsListener);
	const options = ["-p8443:8443", "-eSERVICE_8443_IGNORE=true", `-v${dir.path}/site.pem:/site.pem`];
	const container = await create(1, "load", config, options);
	await Promise.all([at(1).docker("start", container), servedByAll("load")]);

	const address = await at(1).docker("inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", container);
	await startTraefik(0, `https://${addressOf(1)}:8443`, ca);
	await startTraefik(1, `http://${address.trim()}:8000`, ca);

	const contender = async (target: string, ...balancers: readonly (readonly [number, string])[]) => {
		const pids = await Promise.all([...balancers, [1, container] as const].map((each) => pidsOf(...each)));
		return { target, pids: pids.flat(), rates: [] as number[], freshRates: [] as number[] };
	};
	const link = await contender(addressOf(0), [0, "disco"], [1, "disco"]);
	const remote = await contender(`${addressOf(0)}:9080`, [0, "traefik"]);
	const local = await contender(`${addressOf(1)}:9080`, [1, "traefik"]);

	for (let round = 0; round < rounds; round++) {
		for (const { target, pids, rates } of [link, remote, local]) rates.push(await requestsPerCpuSecond(target, pids));
		for (const { target, pids, freshRates } of [link, remote])
			freshRates.push(await requestsPerCpuSecond(target, pids, ["-HConnection: close"]));
	}

	report({
		name: "Across machines",
		head: ["Traefik's container is", "disco-edge, across machines", "Traefik", "disco is"],
		rows: [
			["on another machine, with TLS", ...comparison("/CPU s", link.rates, remote.rates)],
			["on the same machine, without TLS", ...comparison("/CPU s", link.rates, local.rates)],
			[
				"on another machine, with TLS, and each visitor opens a connection",
				...comparison("/CPU s", link.freshRates, remote.freshRates),
			],
		],
	});
	for (const machine of [0, 1]) await at(machine).docker("rm", "-f", "traefik");
}

async function requestsPerCpuSecond(
	target: string,
	pids: readonly number[],
	more: readonly string[] = [],
): Promise<number> {
	const script = file(
		"varied.lua",
		'local n = 0\nrequest = function() n = n + 1; return wrk.format("GET", "/items/" .. n .. "?page=" .. n % 7) end',
	);
	const usedMs = () => pids.reduce((sum, pid) => sum + cpuMs(pid), 0);

	const beforeMs = usedMs();
	const load = ["-t1", "-c32", "-d3s", "-HHost: load.example.org", ...more, "-s", script];
	const output = await succeed("wrk", [...load, `http://${target}/`]);
	if (/Non-2xx|Socket errors/.test(output)) throw new Error(`failed requests at ${target}:\n${output}`);
	return (1_000 * Number(/(\d+) requests in/.exec(output)?.[1])) / (usedMs() - beforeMs);
}

async function starts(): Promise<void> {
	const times: number[] = [];
	for (let count = 0; count < 7; count++) {
		const id = await create(count % 3, `new${count}`);
		await sleep(1_000);
		const beganMs = performance.now();
		const [, servedMs] = await Promise.all([at(count % 3).docker("start", id), servedByAll(`new${count}`)]);
		times.push(servedMs - beganMs);
	}
	rows.push(["`docker start` until all machines serve the container", figure("ms", times)]);
}

async function replacements(): Promise<void> {
	await run(1, "bystander");

	for (const [cpus, suffix] of [
		[availableParallelism(), ""],
		[0.25, ", with a quarter of a core for each disco-edge"],
	] as const) {
		await limitCpus(cpus);
		const bystanders = await visit([siteAt(0, "bystander")], { kinds: ["kept", "fresh"], perSecond: 10 });
		for (const [at, change] of changes.entries()) {
			const result = await replace(`shop${at}-${100 * cpus}`, change);
			rows.push([`POSTs while the only container ${change.title}${suffix}`, result]);
		}

		const { visits, failed, details } = await bystanders.stop();
		if (failed > 0) console.error(details);
		rows.push([
			`requests to another site meanwhile${suffix}`,
			`${failed} failed, of ${visits.toLocaleString("en-US")}`,
		]);
	}

	await limitCpus(availableParallelism());
}

function limitCpus(cpus: number) {
	return Promise.all(cluster.all.map(({ docker }) => docker("update", `--cpus=${cpus}`, "disco")));
}

/**
 * Replaces a site's only container once per round, each time with 1,000 POSTs waiting. Returns the table's cell. If the
 * site stalls, the POSTs stop, because it would not recover under their load.
 */
async function replace(name: string, { machines, startSeconds }: (typeof changes)[number]): Promise<string> {
	const hold = ["-eSERVICE_8000_ROUTE_HOLD=60s"];
	let last = { machine: machines[0] as number, id: await run(machines[0], name, hold) };
	const containers = [last];
	const deliveries = async () =>
		(await Promise.all(containers.map(({ machine, id }) => at(machine).docker("logs", id)))).join("");

	const crowd = await visit([siteAt(0, name)], { kinds: ["post", "freshPost"], patienceMs: 60_000, deliveries });
	let stalledRound: number | undefined;
	for (let round = 1; round <= rounds && stalledRound === undefined; round++) {
		await Promise.all([at(last.machine).docker("stop", last.id), sleep(10_500)]);
		const machine = machines[round % machines.length] as number;
		last = { machine, id: await create(machine, name, application, hold, startSeconds) };
		containers.push(last);

		const [, servedMs] = await Promise.all([at(machine).docker("start", last.id), findServedMs(name)]);
		if (servedMs === undefined) stalledRound = round;
		await sleep(2_000);
	}

	const { visits, failed, doubled, details } = await crowd.stop();
	if (failed > 0) console.error(details);
	await servedByAll(name);

	const counts = `${failed} failed and ${doubled} duplicated, of ${visits.toLocaleString("en-US")}`;
	return stalledRound === undefined ? counts : `**stalled** in round ${stalledRound}: ${counts}`;
}

/**
 * Cuts the power of each machine in turn. A request that fails or takes more than 900 ms is assumed to have been routed
 * to that machine.
 */
async function power(): Promise<void> {
	const containers = await Promise.all([0, 1, 2].map((machine) => run(machine, "power")));
	const inDns = () => knot.resolver.resolve4(powerHost);

	const isWhole = async () => {
		await cluster.allVote();
		for (const machine of cluster.all) await machine.disco("routes", powerHost);
		return (await inDns()).length === 3;
	};

	const [unused, unlisted, returned, failures]: [number[], number[], number[], number[]] = [[], [], [], []];
	await eventually("all machines serve", isWhole, 120_000);

	for (const [lost, container] of containers.entries()) {
		await sleep(5_000);
		let lastSuspectMs = 0;
		const onVisit = ({ failure, durationMs }: Visit) => {
			const sentMs = performance.now() - durationMs;
			if (failure !== undefined || durationMs > 900) lastSuspectMs = Math.max(lastSuspectMs, sentMs);
		};
		const others = [1, 2].map((step) => siteAt((lost + step) % 3, "power"));
		const crowd = await visit(others, { kinds: ["kept", "fresh"], onVisit });

		await cluster.setCable(lost, "down");
		const cutMs = performance.now();
		await at(lost).docker("kill", "disco", container);
		await eventually("it has left DNS", async () => !(await inDns()).includes(addressOf(lost)), 120_000);
		unlisted.push(performance.now() - cutMs);
		failures.push((await crowd.stop()).failed);
		unused.push(Math.max(cutMs, lastSuspectMs) - cutMs);
		await cluster.setCable(lost, "up");
		const startedMs = performance.now();
		await at(lost).docker("start", "disco", container);
		await eventually("all machines serve", isWhole, 120_000);
		returned.push(performance.now() - startedMs);
	}

	const seconds = (timesMs: readonly number[]) =>
		figure(
			"s",
			timesMs.map((ms) => ms / 1_000),
		);
	rows.push(
		["a machine loses power: until the others send nothing to it", seconds(unused)],
		["the requests that fail meanwhile, at 100 a second", figure("", failures)],
		["until it has left DNS", seconds(unlisted)],
		["it starts again: until it votes, serves and is in DNS", seconds(returned)],
	);
}
