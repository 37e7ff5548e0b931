/**
 * Compares disco's balancer with Traefik at 500 and 5,000 routes. disco's programs run from the disco-edge image, and
 * Traefik in its base image. disco reads services from an agent that is already running, and Traefik reads a file. With
 * certificates, each host has its own pair in a file. Needs root and `npm run tools`.
 *
 *   npm run bench -- edge-scale [500] [5000] [5000-tls]
 */
import { mkdirSync, mkdtempSync, renameSync, writeFileSync } from "node:fs";
import { Agent, get } from "node:http";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "../../client/index.ts";
import { lowMemoryNodeFlags } from "../../edge/child.ts";
import { createCa, createKeyPair, signCertificate } from "../../lib/x509/index.ts";
import { newDir, send, startApplication } from "../../test/routes/support.ts";
import { eventually, succeed } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "../private-engine.ts";
import { comparison, figure, type Unit } from "../report/cells.ts";
import { report } from "../report/table.ts";
import { type Contender, containerPid, contenderCpuMs, proportionalMb } from "./balancers.ts";

const additions = 5;
/** Pause before each route is added, so that the work for the previous one can finish. */
const settleMs = 1_500;
const patienceMs = 120_000;
/**
 * Each TLS handshake costs this program more than it costs the balancer, so only every 25th host is requested over
 * HTTPS.
 */
const secureStep = 25;

const host = "127.0.0.1";
const [httpPort, httpsPort] = [8080, 8443];

/** A balancer that is ready to be started with its routes. */
interface Prepared {
	readonly name: string;
	readonly agent?: Container;
	start(): Promise<Container>;
	/** Returns the step that adds this route. */
	adding(number: number): () => unknown;
	/** Returns how long HAProxy needs to check the file, which it does before each reload. */
	checkMs?(): Promise<number>;
}

interface Container {
	readonly pid: number;
	/** A `Date.now` value. */
	readonly startedAtMs: number;
}

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/edge/scale.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

const dir = newDir();
const certificates = join(dir.path, "certificates");
const validity = { days: 30, nowMs: Date.now() };
const ca = createCa({ commonName: "Benchmark" }, validity);
const { Address, Port, close } = await startApplication(host, "app");
const client = createClient({ address: `${host}:8500` });
const connections = new Agent({ keepAlive: true });
const running: string[] = [];
const nameOf = (number: number) => `app${number}.example.com`;
const pairOf = (number: number) => join(certificates, `${nameOf(number)}.pem`);
const upTo = (length: number) => Array.from({ length }, (_, number) => number);

try {
	await provideEdgeImage();

	const rows: (readonly string[])[] = [];
	for (const size of process.argv.length > 2 ? process.argv.slice(2) : ["500", "5000", "5000-tls"]) {
		const [count, isSecure] = [Number.parseInt(size, 10), size.endsWith("-tls")];
		if (isSecure) writePairs(count + additions);

		const disco = await measure(await prepareDisco(count, isSecure), count, isSecure).finally(stopAll);
		const traefik = await measure(prepareTraefik(count, isSecure), count, isSecure).finally(stopAll);
		rows.push(...tableRows(`${count.toLocaleString("en-US")}${isSecure ? " with certificates" : ""}`, disco, traefik));
	}
	report({ name: "Thousands of routes", head: ["routes", "disco", "Traefik", "disco is"], rows });
} finally {
	await stopAll();
	client.close();
	await close();
	dir.remove();
}

async function stopAll(): Promise<void> {
	connections.destroy();
	for (const name of running.splice(0).reverse()) await succeed("docker", ["rm", "-f", "-v", name]);
}

/** Runs a program in a container in this network. `words` are more options of Docker, the image and the arguments. */
async function run(name: string, program: string, words: readonly string[]): Promise<Container> {
	const options = [`--name=${name}`, "--network=host", "-u0", "--no-healthcheck", `-v${dir.path}:${dir.path}`];
	await succeed("docker", ["run", "-d", ...options, `--entrypoint=${program}`, ...words]);
	running.push(name);

	const startedAt = await succeed("docker", ["inspect", "-f", "{{.State.StartedAt}}", name]);
	return { pid: await containerPid(name), startedAtMs: Date.parse(startedAt.trim()) };
}

/** Runs one of disco's programs with the flags that the image gives Node. */
function runDisco(program: string, args: readonly string[]): Promise<Container> {
	const flags = [...(program === "disco" ? ["--optimize-for-size"] : []), ...lowMemoryNodeFlags];
	return run(program, "node", ["disco-edge", ...flags, `/opt/disco/${program}.js`, ...args]);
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
	const agent = await runDisco("disco", ["agent", ...words]);
	await eventually("a leader", async () => (await client.catalog.nodes()).value.length > 0);

	const register = (number: number) => {
		const Meta = { route: `${isSecure ? "https" : "http"}://${nameOf(number)}` };
		const Service = { Service: `app${number}`, Port, Meta };
		return client.catalog.register({ Node: `node${number % 100}`, Address, Service });
	};

	await forAll(upTo(count), register);
	return {
		name: "disco",
		agent,
		start: () =>
			runDisco("disco-template", [
				...["balancer", `-data-dir=${data}/balancer`, `-consul-addr=${host}:8500`],
				...[`-bind=${host}`, `-http-port=${httpPort}`, `-https-port=${httpsPort}`],
				// The image limits Node to one malloc arena. HAProxy must not inherit that limit.
				"-exec-env-denylist=MALLOC_ARENA_MAX",
				...(isSecure ? [`-certificates=${certificates}`] : []),
			]),
		adding: (number) => () => register(number),
		async checkMs() {
			const script = `TIMEFORMAT=%R; { time haproxy -c -q -f ${data}/balancer/run/haproxy.cfg; } 2>&1`;
			const seconds = await succeed("docker", ["exec", "disco-template", "bash", "-ec", script]);
			return 1_000 * Number(seconds);
		},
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
		start: () =>
			run("traefik", "/traefik", [
				...[`-v${programPath("traefik")}:/traefik:ro`, "haproxy:3.2-trixie"],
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

async function measure({ name, agent, start, adding, checkMs }: Prepared, count: number, isSecure: boolean) {
	const agentMs = () => (agent === undefined ? 0 : contenderCpuMs(agent));
	const beforeMs = agentMs();
	const { pid, startedAtMs } = await start();
	const contender = { name, httpPort, httpsPort, pid };
	const usedMs = () => contenderCpuMs(contender) + agentMs() - beforeMs;

	await waitForRoute(contender, count - 1, isSecure);
	const asked = upTo(count).filter((number) => !isSecure || number % secureStep === 0);
	await forAll(asked, (number) => waitForRoute(contender, number, isSecure));
	const startMs = Date.now() - startedAtMs;

	await sleep(2 * settleMs);
	const startCpuMs = usedMs();
	const additionMs: number[] = [];
	for (let number = count; number < count + additions; number++) {
		const add = adding(number);
		const addedAtMs = performance.now();
		await add();
		await waitForRoute(contender, number, isSecure);
		additionMs.push(performance.now() - addedAtMs);
		await sleep(settleMs);
	}

	return {
		startS: [startMs / 1_000],
		startCpuS: [startCpuMs / 1_000],
		additionMs,
		additionCpuMs: [(usedMs() - startCpuMs) / additions],
		memoryMb: [proportionalMb(contender)],
		agentMb: agent === undefined ? [] : [proportionalMb(agent)],
		checkMs: checkMs === undefined ? [] : [await checkMs(), await checkMs(), await checkMs()],
	};
}

type Result = Awaited<ReturnType<typeof measure>>;

function tableRows(size: string, disco: Result, traefik: Result): readonly (readonly string[])[] {
	const compared = (label: string, unit: Unit, key: keyof Result) => [
		`${size}: ${label}`,
		...comparison(unit, disco[key], traefik[key]),
	];
	return [
		compared("first start until all respond", "s", "startS"),
		compared("CPU time of that start", "s", "startCpuS"),
		compared("one more route until it responds", "ms", "additionMs"),
		compared("CPU time of one more route", "ms", "additionCpuMs"),
		compared("memory (PSS) without the agent", "MB", "memoryMb"),
		[`${size}: memory (PSS) of the agent`, figure("MB", disco.agentMb), "", ""],
		[`${size}: \`haproxy -c\` before a reload`, figure("ms", disco.checkMs), "", ""],
	];
}
