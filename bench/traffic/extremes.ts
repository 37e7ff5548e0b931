/**
 * Measures probes in two extreme cases: a replica that fails at a high request rate, and a thousand failing routes.
 * Linux only.
 *
 *   node --import tsx bench/traffic/extremes.ts
 */
import { readFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { faults } from "../../test/routes/faulty-replica.ts";
import { newDir, register, startBalancer } from "../../test/routes/support.ts";
import { discoWords, startDevAgent } from "../../test/support/dev-agents.ts";
import { eventually } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { port } from "./contenders.ts";
import { host, type Site, sendLoad, startSite, visit } from "./scenarios.ts";

const routeCount = 1_000;
const observeMs = 30_000;
const patienceMs = 120_000;

const directory = newDir();
const agent = await startDevAgent(discoWords, host);
const balancer = await startBalancer({
	host,
	httpPort: port,
	agent: agent.address,
	dataDir: join(directory.path, "data"),
	args: [`-program=${programPath("haproxy-3.2")}`],
});
const busy = await startSite({ title: "busy", perSecond: 300 }, 0);
const failing = await startSite({ title: "failing", weights: [1] }, 1);

try {
	await measureBusyRoute();
	await measureFailingRoutes();
	console.log(`load average ${loadavg()[0]?.toFixed(1)}`);
} finally {
	for (const replica of [...busy.replicas, ...failing.replicas]) await replica.close();
	await balancer.stop();
	await agent.stop();
	directory.remove();
}

async function publish({ name, replicas }: Site): Promise<void> {
	for (const [at, replica] of replicas.entries())
		await register(agent.client, `${name}/${name}-${at}`, replica, { route: `http://${name}.test` });
}

async function measureBusyRoute(): Promise<void> {
	await publish(busy);
	await balancer.until(`http://${busy.name}.test`, 200);
	await sendLoad(busy, port, 4_000);

	const failedAtMs: number[] = [];
	for (const replica of busy.replicas.slice(0, 1)) {
		replica.behaviour = (request, response) => {
			if (request.method === "POST") failedAtMs.push(performance.now());
			faults["returns 500"](request, response);
		};
	}
	await sendLoad(busy, port, 3_000);

	if (failedAtMs.length === 0) throw new Error(`the replica got no requests:\n${balancer.output()}`);

	const lengthMs = Math.round((failedAtMs.at(-1) ?? 0) - (failedAtMs[0] ?? 0));
	console.log(
		`one of three replicas at ${busy.perSecond} requests a second: ${failedAtMs.length} failures within ${lengthMs} ms`,
	);
}

async function measureFailingRoutes(): Promise<void> {
	const sites = Array.from({ length: routeCount }, (_, at) => ({ ...failing, name: `many${at}` }));
	for (const site of sites) await publish(site);
	await balancer.until(`http://many${routeCount - 1}.test`, 200);
	console.log(`${routeCount} healthy routes: ${await observeBalancer()}`);

	for (const replica of failing.replicas) replica.behaviour = faults["returns 500"];
	for (const site of sites) await visit(site, port);

	const startMs = Date.now();
	const areAllDown = async () => {
		await sleep(2_000);
		const { Routes = [] } = (await balancer.status()).Balancer ?? {};
		return Routes.filter(({ State }) => State === "down").length === routeCount || undefined;
	};
	await eventually("all routes to be down", areAllDown, patienceMs);
	console.log(
		`${routeCount} failing routes: down after ${Math.round((Date.now() - startMs) / 1_000)} s, then ${await observeBalancer()}`,
	);
}

async function observeBalancer(): Promise<string> {
	const read = (file: string) => readFileSync(`/proc/${balancer.child.pid}/${file}`, "utf8");
	const cpuMs = () => {
		const [user = 0, system = 0] = read("stat")
			.replace(/^.*\) /, "")
			.split(" ")
			.slice(11, 13)
			.map(Number);
		return 10 * (user + system);
	};
	const probes = () => failing.replicas.flatMap((replica) => replica.probes).length;

	const before = { cpuMs: cpuMs(), probes: probes() };
	await sleep(observeMs);

	const percent = (100 * (cpuMs() - before.cpuMs)) / observeMs;
	const megabytes = Number(/VmRSS:\s+(\d+)/.exec(read("status"))?.[1]) / 1_024;
	const rate = (1_000 * (probes() - before.probes)) / observeMs;
	return `${percent.toFixed(1)} % of a core, ${Math.round(megabytes)} MB, ${Math.round(rate)} probes a second`;
}
