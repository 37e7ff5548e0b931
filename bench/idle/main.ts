/**
 * Measures the CPU time of idle machines with disco-edge and with Traefik. Each machine is a private Docker engine, and
 * all run at the same time. Needs root and `npm run tools`.
 *
 *   npm run bench -- idle [ten] [visited] [many] [cluster]
 *
 * BENCH_SECONDS sets the duration.
 */
import { copyFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { groupBy } from "../../lib/collections/group-by.ts";
import { ThreeMachines } from "../../test/docker/edge-cluster.ts";
import { type EdgeMachine, edgeMachine } from "../../test/docker/edge-machine.ts";
import { type DockerEngine, startEngine } from "../../test/support/docker-engine.ts";
import { eventually, succeed } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "../private-engine.ts";
import { comparison } from "../report/cells.ts";
import { report } from "../report/table.ts";
import { type ProcessSample, processTrees, pssMb, sampleProcesses } from "./processes.ts";

const settleMs = 90_000;
const measureMs = 1_000 * Number(process.env["BENCH_SECONDS"] ?? 60);
/** Ten ticks of the kernel's CPU clock, in percent of a core. A smaller divisor would be mostly rounding. */
const shareMin = (100 * 100) / measureMs;
const visitIntervalMs = 5_000;
const containerCount = 10;
const baseImage = "haproxy:3.2-trixie";
const slow = { timeoutMs: 600_000 };

const measures = [
	["container", "share of a core, in the balancer's container", "%"],
	["machine", "share of a core, with Docker and the applications", "%"],
	["memory", "memory (PSS) of the balancer's container", "MB"],
] as const;

interface Setup {
	readonly name: string;
	readonly machine: EdgeMachine;
	readonly container: "disco" | "traefik";
	/** Whether one of its routes gets a request every five seconds. */
	readonly isVisited?: boolean;
}

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/idle/main.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

const isWanted = (name: string) => process.argv.length === 2 || process.argv.includes(name);
const engines: DockerEngine[] = [];
const cluster = new ThreeMachines("203.0.113");
try {
	await provideEdgeImage();

	const starts = [
		startTraefik(),
		...(isWanted("ten") ? [startDisco(1)] : []),
		...(isWanted("visited") ? [startTraefik().then(withVisits), startDisco(1).then(withVisits)] : []),
		...(isWanted("many") ? [startDisco(50)] : []),
		...(isWanted("cluster") ? [startCluster()] : []),
	];
	await Promise.allSettled(starts);
	await measure((await Promise.all(starts)).flat());
} finally {
	await Promise.all([...engines.map(stopEngine), cluster.all.length > 0 && cluster.stop()]);
}

async function startMachine(...images: readonly string[]): Promise<EdgeMachine> {
	const engine = await startEngine();
	engines.push(engine);

	await succeed("sh", ["-ec", `docker save ${images.join(" ")} | ${engine.inside.join(" ")} docker load`], slow);
	return edgeMachine(engine.inside, join(engine.dir, "docker.sock"));
}

async function stopEngine({ inside: [program, ...args], stop }: DockerEngine): Promise<void> {
	await succeed(program, [...args, "sh", "-c", "docker ps -q | xargs -r docker rm -f"]).finally(stop);
}

async function startTraefik(): Promise<readonly Setup[]> {
	const machine = await startMachine(baseImage);
	// Each Traefik gets its own copy, because PSS would divide the pages of one file among them.
	const program = join(engineDirectory(machine), "traefik");
	copyFileSync(programPath("traefik"), program);

	const options = ["--name=traefik", "--network=host", "-u0", `-v${program}:/traefik:ro`];
	const flags = [
		"--global.checkNewVersion=false",
		"--global.sendAnonymousUsage=false",
		"--entryPoints.web.address=:80",
		"--entryPoints.secure.address=:443",
		"--entryPoints.secure.http.tls=true",
		"--providers.docker.exposedByDefault=false",
	];
	await machine.docker("run", "-d", ...options, ...machine.socketOptions, baseImage, "/traefik", ...flags);

	await startApplications(machine, 1, (name, port) => [
		"-ltraefik.enable=true",
		`-ltraefik.http.routers.${name}.rule=Host(\`${name}.test\`)`,
		`-ltraefik.http.services.${name}.loadbalancer.server.port=${port}`,
	]);
	return [{ name: "Traefik, 10 routes", machine, container: "traefik" }];
}

async function startDisco(routesPerContainer: number): Promise<readonly Setup[]> {
	const machine = await startMachine(baseImage, "disco-edge");
	await machine.start();

	await startApplications(machine, routesPerContainer, discoLabels).catch(async (cause: unknown) => {
		throw new Error(`disco-edge does not serve its routes:\n${await machine.logs()}`, { cause });
	});
	return [{ name: `${containerCount * routesPerContainer} routes`, machine, container: "disco" }];
}

/** Each machine runs one replica of each of the ten services. */
async function startCluster(): Promise<readonly Setup[]> {
	await cluster.start(baseImage);
	await cluster.formCluster();

	await Promise.all(cluster.all.map((machine) => startApplications(machine, 1, discoLabels)));
	await cluster.allVote();
	return cluster.all.map((machine) => ({ name: "one of three machines", machine, container: "disco" }));
}

function withVisits(setups: readonly Setup[]): readonly Setup[] {
	return setups.map((setup) => ({ ...setup, name: `${setup.name}, a request every 5 s`, isVisited: true }));
}

/** Waits, and meanwhile sends the requests of the visited machines. */
async function passTime(setups: readonly Setup[], durationMs: number): Promise<void> {
	const visited = setups.filter(({ isVisited }) => isVisited);
	for (let leftMs = durationMs; leftMs > 0; leftMs -= visitIntervalMs) {
		const visits = visited.map(({ machine }) => machine.get("app0-8000.test"));
		await Promise.all([...visits, sleep(Math.min(leftMs, visitIntervalMs))]);
	}
}

function discoLabels(name: string, port: number): readonly string[] {
	return [`-lSERVICE_${port}_NAME=${name}`, `-lSERVICE_${port}_ROUTE=${name}.test`];
}

/** Starts ten containers with a service on each of their ports, and waits until each container has served a request. */
async function startApplications(machine: EdgeMachine, portCount: number, labels: typeof discoLabels): Promise<void> {
	const ports = Array.from({ length: portCount }, (_, at) => 8_000 + at);
	const file = join(engineDirectory(machine), "app.cfg");
	const frontend = `mode http\n timeout client 5m\n bind :8000-${ports.at(-1)}\n http-request return content-type text/plain string served`;
	writeFileSync(file, `global\n maxconn 100\n nbthread 1\nfrontend app\n ${frontend}\n`);

	for (let at = 0; at < containerCount; at++) {
		const options = ports.flatMap((port) => labels(`app${at}-${port}`, port));
		await machine.docker("run", "-d", ...options, `-v${file}:/app.cfg`, baseImage, "haproxy", "-db", "-f", "/app.cfg");
	}
	for (let at = 0; at < containerCount; at++) {
		const host = `app${at}-${ports.at(-1)}.test`;
		await eventually(`${host} is served`, async () => (await machine.get(host)) === "served", slow.timeoutMs);
	}
}

/** dockerd, containerd and the shims have this directory in their arguments. */
function engineDirectory({ socketOptions: [, mount = ""] }: EdgeMachine): string {
	return dirname(mount.replace(/:.*/, ""));
}

async function measure(setups: readonly Setup[]): Promise<void> {
	console.log(`all routes work; measuring for ${measureMs / 1_000} s, after ${settleMs / 1_000} s`);
	await passTime(setups, settleMs);
	const before = sampleProcesses();
	await passTime(setups, measureMs);
	const after = sampleProcesses();

	const percent = (select: (all: readonly ProcessSample[]) => readonly ProcessSample[]) => {
		const usedMs = (all: readonly ProcessSample[]) => select(all).reduce((sum, { cpuMs }) => sum + cpuMs, 0);
		return (100 * (usedMs(after) - usedMs(before))) / measureMs;
	};

	const results = await Promise.all(
		setups.map(async ({ name, machine, container, isVisited }) => {
			const top = await machine.docker("top", container, "-o", "pid");
			const pids = new Set(top.split("\n").map(Number));
			const inContainer = (all: readonly ProcessSample[]) => all.filter(({ pid }) => pids.has(pid));

			return {
				name,
				isVisited,
				isTraefik: container === "traefik",
				machine: percent((all) => processTrees(all, ({ command }) => command.includes(engineDirectory(machine)))),
				container: percent(inContainer),
				memory: inContainer(after).reduce((sum, sample) => sum + pssMb(sample), 0),
			};
		}),
	);

	const ours = results.filter(({ isTraefik }) => !isTraefik);
	const disco = [...groupBy(ours, ({ name }) => name).values()];
	const rows = measures.flatMap(([key, label, unit]) =>
		disco.map((group) => {
			const traefik = results.filter(({ isTraefik, isVisited }) => isTraefik && isVisited === group[0]?.isVisited);
			const values = (some: typeof results) => some.map((each) => each[key]);
			return [`${label}: ${group[0]?.name}`, ...comparison(unit, values(group), values(traefik), shareMin)];
		}),
	);
	report({ name: "An idle machine", head: ["", "disco-edge", "Traefik with 10 routes", "disco is"], rows });
}
