/**
 * Compares disco's balancer with Traefik and Caddy, in the network namespace of a private Docker engine. disco and
 * Traefik follow the same containers at the same time, and Traefik retries failed requests. Needs root, wrk, and
 * `traefik` and `caddy` from conda-forge on the PATH.
 *
 *   npm run bench -- edge [-- starts replacements throughput posts ports memory many]
 */
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import Docker from "dockerode";
import { createClient } from "../client/index.ts";
import type { Status } from "../template/report/status.ts";
import { writeCertificate } from "../test/routes/support.ts";
import { startLoad } from "../test/support/load.ts";
import { succeed } from "../test/support/programs.ts";
import {
	type Contender,
	contenderCpuMs,
	proportionalMb,
	startCaddy,
	startDisco,
	startTraefik,
} from "./edge/balancers.ts";
import { localPortsReport } from "./edge/local-ports.ts";
import { insidePrivateEngine, isInsideEngine } from "./private-engine.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 3);
/** Traefik waits two seconds after a change before it applies the next one. */
const settleMs = 2_500;
const starts = 7;
const patienceMs = 60_000;

if (!isInsideEngine()) {
	insidePrivateEngine(9, ["scripts/docker-images.sh"], ["bench/edge.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

const docker = new Docker();
const dir = mkdtempSync(join(tmpdir(), "bench-edge-"));
chmodSync(dir, 0o755);
const certificates = join(dir, "certificates");
writeCertificate(certificates, ["localhost", "*.example.com"]);
writeFileSync(
	join(dir, "app.cfg"),
	`global\n\tmaxconn 500\n\tnbthread 1\ndefaults\n\tmode http\n\ttimeout client 5m\n\toption idle-close-on-response\n\nfrontend app\n\tbind :8000\n\thttp-request return content-type application/json string '{"instance":"app"}'\n`,
);
const disco = startDisco(dir, certificates);
const traefik = startTraefik(dir, certificates);
const running = [disco, traefik];
let created = 0;
try {
	await (await create("first", "first.example.com")).start();
	await Promise.all(running.map((one) => firstResponse(one, "first.example.com")));
	const parts = {
		starts: measureStarts,
		replacements: measureReplacements,
		throughput: measureThroughput,
		posts: measurePosts,
		ports: measureLocalPorts,
		memory: measureMemory,
		many: measureManyRoutes,
	};
	for (const [name, measure] of Object.entries(parts))
		if (process.argv.length === 2 || process.argv.includes(name)) await measure();
} finally {
	for (const { programs } of running) for (const program of programs.toReversed()) await program.stop();
	rmSync(dir, { recursive: true, force: true });
}

/** Creates a container with both disco's and Traefik's labels. */
async function create(
	service: string,
	host: string,
	route = `http://${host}`,
	...options: string[]
): Promise<Docker.Container> {
	created++;
	return docker.createContainer({
		Image: "haproxy:3.2-trixie",
		Cmd: ["haproxy", "-db", "-f", "/app.cfg"],
		Env: [`SERVICE_8000_NAME=${service}`, `SERVICE_8000_ROUTE=${route}`, ...options],
		StopSignal: "SIGUSR1",
		ExposedPorts: { "8000/tcp": {} },
		Labels: {
			"traefik.enable": "true",
			[`traefik.http.routers.${service}.rule`]: `Host(\`${host}\`)`,
			[`traefik.http.services.${service}.loadbalancer.server.port`]: "8000",
		},
		HostConfig: { Binds: [`${dir}/app.cfg:/app.cfg:ro`] },
	});
}

/**
 * Polls until the host returns 200, and returns that time as a `performance.now` value. Requests do not wait for each
 * other.
 */
async function firstResponse({ httpPort, httpsPort, name }: Contender, host: string, secure = false): Promise<number> {
	let answeredMs: number | undefined;
	const options = { host: "127.0.0.1", headers: { host }, agent: false };

	const ask = async () => {
		const request = secure
			? httpsRequest({ ...options, port: httpsPort, servername: host, rejectUnauthorized: false })
			: httpRequest({ ...options, port: httpPort });
		const [response] = await once(request.end(), "response");
		if (response.resume().statusCode === 200) answeredMs ??= performance.now();
	};

	let failure: unknown;
	for (const endMs = performance.now() + patienceMs; answeredMs === undefined; await sleep(5)) {
		if (performance.now() > endMs) throw new Error(`${name} does not serve ${host}`, { cause: failure });
		ask().catch((error: unknown) => {
			failure = error;
		});
	}

	return answeredMs;
}

/** Returns, for each contender, the times from `docker start` to the first response from a new host. */
async function startTimes(contenders: readonly Contender[], secure: boolean): Promise<readonly (readonly number[])[]> {
	const times = contenders.map((): number[] => []);
	for (let count = 0; count < starts; count++) {
		const host = `new${created}.example.com`;
		const container = await create(`new${created}`, host, secure ? host : undefined);
		await sleep(settleMs);
		const beganMs = performance.now();
		const [, ...responses] = await Promise.all([
			container.start(),
			...contenders.map((one) => firstResponse(one, host, secure)),
		]);
		for (const [at, atMs] of responses.entries()) times[at]?.push(Number(atMs) - beganMs);
	}
	return times;
}

async function measureStarts(): Promise<void> {
	const times = await startTimes(running, false);
	report("docker start to the first answer, ms", running, times);
}

/** Measures stopping one of two containers, and replacing the only container, as `docker compose up -d` does. */
async function measureReplacements(): Promise<void> {
	const host = "shop.example.com";
	let container = await create("shop", host);
	await container.start();
	await Promise.all(running.map((one) => firstResponse(one, host)));

	for (const overlaps of [true, false]) {
		const loads = running.map(({ httpPort }) =>
			startLoad({ address: `127.0.0.1:${httpPort}`, host, requestsPerSecond: 100 }),
		);
		for (let round = 0; round < rounds; round++) {
			const next = await create("shop", host);
			if (overlaps) await next.start();
			await sleep(settleMs);
			await container.stop();
			if (!overlaps) await next.start();
			container = next;
			await sleep(settleMs);
		}
		const results = await Promise.all(loads.map((load) => load.stop()));
		const cells = results.map(({ failed, answered }, at) => `${running[at]?.name} ${failed} of ${failed + answered}`);
		console.log(
			`failed requests while ${overlaps ? "one of two containers stops" : "the only container is replaced"}: ${cells.join(", ")}`,
		);
	}
}

async function measureThroughput(): Promise<void> {
	const container = await create("load", "localhost", "localhost,http://localhost");
	await container.start();
	const { IPAddress } = (await container.inspect()).NetworkSettings.Networks["bridge"] ?? {};
	const caddy = startCaddy(dir, certificates, "localhost", `${IPAddress}:8000`);
	running.push(caddy);
	await Promise.all(running.map((one) => firstResponse(one, "localhost", true)));

	const script = join(dir, "varied.lua");
	writeFileSync(
		script,
		'local n = 0\nrequest = function()\n\tn = n + 1\n\treturn wrk.format("GET", "/items/" .. n .. "?page=" .. n % 7)\nend\n',
	);

	for (const scheme of ["http", "https"]) {
		const rates = running.map((): number[] => []);
		for (let round = 0; round < rounds; round++) {
			for (const [at, contender] of running.entries()) {
				const url = `${scheme}://localhost:${scheme === "http" ? contender.httpPort : contender.httpsPort}/`;
				rates[at]?.push(await requestsPerCpuSecond(contender, script, url));
			}
		}
		report(`requests per CPU second, ${scheme}`, running, rates);
	}

	await running.pop()?.programs[0]?.stop();
}

async function requestsPerCpuSecond(contender: Contender, script: string, url: string): Promise<number> {
	const beforeMs = contenderCpuMs(contender);
	const output = await succeed("wrk", ["-t1", "-c32", `-d${seconds}s`, "-s", script, url]);
	if (/Non-2xx|Socket errors/.test(output)) throw new Error(`${contender.name} has failed requests:\n${output}`);

	return (1_000 * Number(/(\d+) requests in/.exec(output)?.[1])) / (contenderCpuMs(contender) - beforeMs);
}

/**
 * disco opens a connection for each POST unless the route has `ROUTE_REUSE_CONNECTIONS`. Traefik always reuses them.
 */
async function measurePosts(): Promise<void> {
	const script = join(dir, "post.lua");
	const variants = { default: [], reuse: ["SERVICE_8000_ROUTE_REUSE_CONNECTIONS=true"] };

	for (const [name, options] of Object.entries(variants)) {
		const host = `${name}.example.com`;
		await (await create(name, host, undefined, ...options)).start();
		await Promise.all(running.map((one) => firstResponse(one, host)));
		await sleep(settleMs);
		writeFileSync(script, `wrk.method = "POST"\nwrk.body = string.rep("x", 200)\nwrk.headers["Host"] = "${host}"\n`);

		const rates = running.map((): number[] => []);
		for (let round = 0; round < rounds; round++)
			for (const [at, one] of running.entries())
				rates[at]?.push(await requestsPerCpuSecond(one, script, `http://127.0.0.1:${one.httpPort}/order`));
		report(`POSTs per CPU second, ${name}`, running, rates);
	}
}

async function measureLocalPorts(): Promise<void> {
	const host = "ports.example.com";
	const container = await create("ports", host);
	await container.start();
	await firstResponse(disco, host);

	const { IPAddress = "" } = (await container.inspect()).NetworkSettings.Networks["bridge"] ?? {};
	console.log(await localPortsReport(disco.httpPort, host, IPAddress));
}

async function measureMemory(): Promise<void> {
	while (created < 50 + 2 * rounds) await (await create(`more${created}`, `more${created}.example.com`)).start();
	await sleep(20_000);
	report(
		"memory with 50 routes (PSS), MB",
		running,
		running.map((one) => [proportionalMb(one)]),
	);
}

async function measureManyRoutes(): Promise<void> {
	await traefik.programs[0]?.stop();
	const client = createClient({ address: "127.0.0.1:8500" });
	const { Address = "", Port = 0 } = (await client.health.service("first")).value[0]?.Service ?? {};
	const status = async () => ((await (await fetch("http://127.0.0.1:9480/v1/templates")).json()) as Status).Balancer;
	let added = 0;

	const add = async () => {
		const host = `many${++added}.example.com`;
		await client.agent.registerService({ Name: `many${added}`, Address, Port, Meta: { route: host } });
		return host;
	};

	for (const count of [0, 1_000]) {
		let last = "";
		while (added < count) last = await add();
		if (last !== "") await firstResponse(disco, last, true);
		await sleep(count * 10);
		const before = await status();
		const registered: number[] = [];
		for (let round = 0; round < starts; round++) {
			await sleep(settleMs);
			const beganMs = performance.now();
			registered.push((await firstResponse(disco, await add(), true)) - beganMs);
		}
		const [started = []] = await startTimes([disco], true);
		const reloads = ((await status())?.Reloads ?? 0) - (before?.Reloads ?? 0);
		console.log(
			`one more route with a certificate after ${before?.Routes.length}, ms: ${formatSpread(spread(started))} from docker start, ${formatSpread(spread(registered))} from its registration; ${reloads} reloads`,
		);
	}

	client.close();
}

/** Prints each contender's results, with the ratio of disco's median to that contender's. */
function report(measure: string, contenders: readonly Contender[], figures: readonly (readonly number[])[]): void {
	const spreads = figures.map(spread);
	const cells = spreads.map((own, at) => {
		const ratio = at === 0 ? "" : `, ratio ${((spreads[0]?.median ?? 0) / own.median).toFixed(2)}`;
		return `${contenders[at]?.name} ${formatSpread(own)}${ratio}`;
	});
	console.log(`${measure}: ${cells.join("; ")}`);
}
