/**
 * Compares disco's balancer with Traefik at 500 and 5,000 routes, on loopback. disco reads services from an agent that
 * is already running, and Traefik reads a file. With certificates, each host has its own pair in a file.
 *
 *   npm run bench -- edge-scale [-- 500 5000 5000-tls]
 */
import { mkdirSync, mkdtempSync, renameSync, writeFileSync } from "node:fs";
import { Agent, get } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "../../client/index.ts";
import { createCa, createKeyPair, signCertificate } from "../../lib/x509/index.ts";
import { freePort } from "../../test/agent/support.ts";
import { newDir, send, startApplication } from "../../test/routes/support.ts";
import { newHost } from "../../test/support/addresses.ts";
import { type Background, background, whileRunning } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { cpuMs } from "../process-figures.ts";
import { formatSpread, spread } from "../statistics.ts";
import { type Contender, contenderCpuMs, proportionalMb } from "./balancers.ts";

const additions = 5;
/** Pause before each route is added, so that the work for the previous one can finish. */
const settleMs = 1_500;
const patienceMs = 120_000;
/**
 * Each TLS handshake costs this program more than it costs the balancer, so only every 25th host is requested over
 * HTTPS.
 */
const secureStep = 25;

/** A balancer that is ready to be started with its routes. */
interface Prepared {
	readonly name: string;
	readonly agent?: Background;
	start(httpPort: number, httpsPort: number): Background;
	/** Returns the step that adds this route. */
	adding(number: number): () => unknown;
}

const host = newHost();
const dir = newDir();
const certificates = join(dir.path, "certificates");
const validity = { days: 30, nowMs: Date.now() };
const ca = createCa({ commonName: "Benchmark" }, validity);
const { Address, Port, close } = await startApplication(host, "app");
const client = createClient({ address: `${host}:8500` });
const connections = new Agent({ keepAlive: true });
const running: Background[] = [];
const nameOf = (number: number) => `app${number}.example.com`;
const pairOf = (number: number) => join(certificates, `${nameOf(number)}.pem`);
const upTo = (length: number) => Array.from({ length }, (_, number) => number);

try {
	for (const size of process.argv.length > 2 ? process.argv.slice(2) : ["500", "5000", "5000-tls"]) {
		const [count, isSecure] = [Number.parseInt(size, 10), size.endsWith("-tls")];
		if (isSecure) writePairs(count + additions);
		for (const prepare of [prepareDisco, prepareTraefik]) {
			await measure(await prepare(count, isSecure), count, isSecure);
			await stopAll();
		}
	}
} finally {
	await stopAll();
	client.close();
	await close();
	dir.remove();
}

async function stopAll(): Promise<void> {
	connections.destroy();
	for (const program of running.splice(0).reverse()) await program.stop();
}

function run(program: string, args: readonly string[]): Background {
	const started = background(programPath(program), args);
	running.push(started);
	return started;
}

function writePairs(count: number): void {
	mkdirSync(certificates, { recursive: true });
	for (const number of upTo(count)) {
		const { publicKey, privateKey } = createKeyPair();
		const subject = { commonName: nameOf(number), dnsNames: [nameOf(number)] };
		writeFileSync(pairOf(number), signCertificate(ca, { publicKey, subject, ...validity }) + privateKey);
	}
}

async function forAll(numbers: readonly number[], work: (number: number) => Promise<unknown>): Promise<void> {
	const waiting = numbers.values();
	const loop = async () => {
		for (const number of waiting) await work(number);
	};
	await Promise.all(upTo(16).map(loop));
}

async function prepareDisco(count: number, isSecure: boolean): Promise<Prepared> {
	const data = mkdtempSync(join(dir.path, "disco-"));
	const words = ["-server", "-bootstrap", `-data-dir=${data}/agent`, `-bind=${host}`, `-client=${host}`];
	const agent = run("node-shipped", ["dist/disco.js", "agent", ...words]);
	await whileRunning([agent], "a leader", async () => (await client.catalog.nodes()).value.length > 0);

	const register = (number: number) => {
		const Meta = { route: `${isSecure ? "https" : "http"}://${nameOf(number)}` };
		const Service = { Service: `app${number}`, Port, Meta };
		return client.catalog.register({ Node: `node${number % 100}`, Address, Service });
	};

	await forAll(upTo(count), register);
	return {
		name: "disco",
		agent,
		start: (httpPort, httpsPort) =>
			run("node-shipped", [
				...["dist/disco-template.js", "balancer", `-data-dir=${data}/balancer`, `-consul-addr=${host}:8500`],
				...[`-bind=${host}`, `-http-port=${httpPort}`, `-https-port=${httpsPort}`],
				`-program=${programPath("haproxy-3.2")}`,
				...(isSecure ? [`-certificates=${certificates}`] : []),
			]),
		adding: (number) => () => register(number),
	};
}

function prepareTraefik(count: number, isSecure: boolean): Prepared {
	const file = join(mkdtempSync(join(dir.path, "traefik-")), "routes.yaml");
	const staged = join(dir.path, "routes.yaml");
	const pairs = upTo(count + additions).map((number) => ({ certFile: pairOf(number), keyFile: pairOf(number) }));

	const adding = (last: number) => {
		const each = (value: (number: number) => object) =>
			Object.fromEntries(upTo(last + 1).map((number) => [`app${number}`, value(number)]));
		const entry = isSecure ? { entryPoints: ["secure"], tls: {} } : { entryPoints: ["web"] };
		const routers = each((number) => ({ rule: `Host(\`${nameOf(number)}\`)`, service: `app${number}`, ...entry }));
		const services = each(() => ({ loadBalancer: { servers: [{ url: `http://${Address}:${Port}` }] } }));
		const tls = isSecure ? { certificates: pairs } : undefined;
		writeFileSync(staged, JSON.stringify({ http: { routers, services }, tls }, null, 1));
		return () => renameSync(staged, file);
	};

	adding(count - 1)();
	return {
		name: "Traefik",
		start: (httpPort, httpsPort) =>
			run("traefik", [
				"--global.checkNewVersion=false",
				"--global.sendAnonymousUsage=false",
				`--entryPoints.web.address=${host}:${httpPort}`,
				`--entryPoints.secure.address=${host}:${httpsPort}`,
				`--providers.file.filename=${file}`,
				// By default, it waits two seconds between two changes.
				"--providers.providersThrottleDuration=1ms",
			]),
		adding,
	};
}

/** Polls until the route returns 200. */
async function waitForRoute(contender: Contender, number: number, isSecure: boolean): Promise<void> {
	const secure = async () =>
		(await send({ host, ...contender }, `https://${nameOf(number)}/`, { ca: ca.certificate })).status;
	const plain = () =>
		new Promise((resolve, reject) => {
			const options = { host, port: contender.httpPort, headers: { host: nameOf(number) }, agent: connections };
			get(options, (response) => response.resume().on("end", () => resolve(response.statusCode))).on("error", reject);
		});
	for (const beganMs = performance.now(); ; ) {
		const cause = await (isSecure ? secure() : plain()).catch((error: unknown) => error);
		if (cause === 200) return;
		const waitedMs = performance.now() - beganMs;
		if (waitedMs > patienceMs) throw new Error(`${contender.name} does not serve ${nameOf(number)}`, { cause });
		await sleep(2 + waitedMs / 50);
	}
}

async function measure({ name, agent, start, adding }: Prepared, count: number, isSecure: boolean): Promise<void> {
	const [httpPort, httpsPort] = [await freePort(host), await freePort(host)];
	const agentMs = () => (agent === undefined ? 0 : cpuMs(agent.child.pid));
	const [beforeMs, beganMs] = [agentMs(), performance.now()];
	const contender = { name, httpPort, httpsPort, programs: [start(httpPort, httpsPort)] };
	const usedMs = () => contenderCpuMs(contender) + agentMs() - beforeMs;
	const seconds = (ms: number) => (ms / 1_000).toFixed(1);

	await waitForRoute(contender, count - 1, isSecure);
	const firstMs = performance.now() - beganMs;
	const asked = upTo(count).filter((number) => !isSecure || number % secureStep === 0);
	await forAll(asked, (number) => waitForRoute(contender, number, isSecure));

	const allMs = performance.now() - beganMs;
	await sleep(2 * settleMs);
	const startCpuMs = usedMs();
	const times: number[] = [];

	for (let number = count; number < count + additions; number++) {
		const add = adding(number);
		const addedAtMs = performance.now();
		await add();
		await waitForRoute(contender, number, isSecure);
		times.push(performance.now() - addedAtMs);
		await sleep(settleMs);
	}

	const agentMb = agent && ` and ${proportionalMb({ ...contender, programs: [agent] }).toFixed(0)} MB of the agent`;
	console.log(`${name}, ${count} routes${isSecure ? " with certificates" : ""}
  start: one answers after ${seconds(firstMs)} s, all after ${seconds(allMs)} s; ${seconds(startCpuMs)} processor s
  one more route: ${formatSpread(spread(times))} ms; ${((usedMs() - startCpuMs) / additions).toFixed(0)} processor ms
  memory (PSS): ${proportionalMb(contender).toFixed(0)} MB${agentMb ?? ""}`);
}
