/**
 * Compares the disco-edge image with Traefik and Caddy, in the network namespace of a private Docker engine. disco and
 * Traefik follow the same containers at the same time, and Traefik retries failed requests. Needs root and
 * `npm run tools -- bench`.
 *
 *   npm run bench -- edge [throughput] [posts] [starts] [replacements] [ports]
 */
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import Docker from "dockerode";
import { writeCertificate } from "../test/routes/support.ts";
import { startCrowd } from "../test/support/crowd/index.ts";
import { succeed } from "../test/support/programs.ts";
import { type Contender, contenderCpuMs, startCaddy, startDisco, startTraefik } from "./edge/balancers.ts";
import { localPortsReport } from "./edge/local-ports.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "./private-engine.ts";
import { comparison, figure, type Unit } from "./report/cells.ts";
import { report } from "./report/table.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 3);
/** Traefik waits two seconds after a change before it applies the next one. */
const settleMs = 2_500;
const starts = 7;
const patienceMs = 60_000;

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/edge.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

const docker = new Docker();
const dir = mkdtempSync(join(tmpdir(), "bench-edge-"));
chmodSync(dir, 0o755);
const certificates = join(dir, "certificates");
writeCertificate(certificates, ["localhost"]);
writeFileSync(
	join(dir, "app.cfg"),
	`global\n\tmaxconn 500\n\tnbthread 1\ndefaults\n\tmode http\n\ttimeout client 5m\n\toption idle-close-on-response\n\nfrontend app\n\tbind :8000\n\thttp-request return content-type application/json string '{"instance":"app"}'\n`,
);
await provideEdgeImage();
const disco = await startDisco();
const traefik = startTraefik(dir, certificates);
const running = [disco, traefik];
const rows: (readonly string[])[] = [];
let created = 0;
try {
	await (await create("first", "first.example.com")).start();
	await Promise.all(running.map((one) => firstResponse(one, "first.example.com")));
	const parts = {
		throughput: measureThroughput,
		posts: measurePosts,
		starts: measureStarts,
		replacements: measureReplacements,
		ports: measureLocalPorts,
	};
	for (const [name, measure] of Object.entries(parts))
		if (process.argv.length === 2 || process.argv.includes(name)) await measure();
	report({ name: "Routes", head: ["", "disco-edge", "Traefik", "disco is", "Caddy"], rows });
} finally {
	for (const contender of running) await contender.stop();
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

/** Measures the time from `docker start` to the first response from a new host. */
async function measureStarts(): Promise<void> {
	const times = running.map((): number[] => []);
	for (let count = 0; count < starts; count++) {
		const host = `new${created}.example.com`;
		const container = await create(`new${created}`, host);
		await sleep(settleMs);

		const beganMs = performance.now();
		const [, ...responses] = await Promise.all([container.start(), ...running.map((one) => firstResponse(one, host))]);
		for (const [at, atMs] of responses.entries()) times[at]?.push(Number(atMs) - beganMs);
	}
	addRow("`docker start` until a new host responds", "ms", times);
}

/** Measures stopping one of two containers, and replacing the only container, as `docker compose up -d` does. */
async function measureReplacements(): Promise<void> {
	const host = "shop.example.com";
	let container = await create("shop", host);
	await container.start();
	await Promise.all(running.map((one) => firstResponse(one, host)));

	for (const overlaps of [true, false]) {
		const crowds = await Promise.all(
			running.map(({ httpPort }) => {
				const sites = [{ url: `http://${host}/`, address: `127.0.0.1:${httpPort}` }];
				return startCrowd({ sites, kinds: ["fresh", "kept"], perSecond: 100, openMax: 64 });
			}),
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
		const results = await Promise.all(crowds.map((crowd) => crowd.stop()));
		const percentages = results.map(({ failed, visits }) => [(100 * failed) / visits]);
		const event = overlaps ? "one of two containers stops" : "the only container is replaced";
		addRow(`failed requests while ${event}`, "%", percentages);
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
		addRow(`GET over ${scheme.toUpperCase()}`, "/CPU s", rates);
	}

	await running.pop()?.stop();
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
		addRow(name === "reuse" ? "POST with `ROUTE_REUSE_CONNECTIONS=true`" : "POST", "/CPU s", rates);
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

function addRow(label: string, unit: Unit, [ours = [], theirs = [], caddy]: readonly (readonly number[])[]): void {
	rows.push([label, ...comparison(unit, ours, theirs), caddy === undefined ? "" : figure(unit, caddy)]);
}
