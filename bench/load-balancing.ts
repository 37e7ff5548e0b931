/**
 * Measures how well HAProxy handles servers that come and go under load: through the Runtime API (added and removed
 * servers, and slots), and through reloads, like any template with a command. Sends 500 requests per second, half of
 * them over keep-alive connections, and never retries one. Prints the number of reloads and of failed requests, and the
 * time from the registration to the change in HAProxy.
 *
 *   node --import tsx bench/load-balancing.ts [EVENTS [disco|consul]]
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Balancer, createBalancer, startUpstreams, type Upstreams } from "../test/support/balancer.ts";
import { startCrowd } from "../test/support/crowd/index.ts";
import { spread } from "./statistics.ts";
import { cpuMs, dist, type SourceAgent, startSource, stopProgram, until } from "./template-agents.ts";

const events = Number(process.argv[2] ?? 1_000);
const kind = process.argv[3] === "consul" ? "consul" : "disco";
const perSecond = 500;
/** Delay between the end of one event and the start of the next. */
const pauseMs = 60;
const host = "127.72.8.4";
const bind = "127.72.8.3:8080";

const plainServers = `{{ range service "api" }}	server {{ .ID }} {{ .Address }}:{{ .Port }} check inter 2s
{{ end }}`;
const ways = [
	{ name: "added and removed", block: 'mode = "dynamic"' },
	{ name: "slots", block: 'mode = "slots" slots = 12' },
	{ name: "reloads", block: undefined },
] as const;

const dir = mkdtempSync(join(tmpdir(), "bench-load-balancing-"));
const agent = await startSource(kind, "127.72.8.2");
const upstreams = await startUpstreams(host, 10);
console.log(`${events} events each, ${perSecond} requests/s, agent ${kind}`);
console.log("way                reloads  requests  failed  applied ms: median  90%  99%  most  processor ms per event");
try {
	for (const way of ways) await measure(way);
} finally {
	agent.close();
	await upstreams.close();
	rmSync(dir, { recursive: true, force: true });
}

async function measure({ name, block }: (typeof ways)[number]): Promise<void> {
	const there = new Set(upstreams.ports.slice(0, 5));
	await registerAll(agent, upstreams, there);
	const balancer = createBalancer(mkdtempSync(join(dir, "way-")), bind);
	const renderer = startRenderer(balancer, block);

	try {
		await until("the file and its command", () => balancer.reloads() === 1);
		await balancer.start();
		await until("the first servers", async () => (await balancer.ready())?.length === 5);
		const sites = [{ url: "http://api/", address: bind }];
		const crowd = await startCrowd({ sites, kinds: ["fresh", "kept"], perSecond, openMax: 64 });
		const reloads = balancer.reloads();
		const appliedMs: number[] = [];
		const cpuBeforeMs = cpuMs(renderer);
		for (let event = 0; event < events; event++) {
			await new Promise((resolve) => setTimeout(resolve, pauseMs));
			const beganMs = performance.now();
			await change(agent, upstreams, there, event);
			const wanted = [...there]
				.map((port) => `${host}:${port}`)
				.sort()
				.join();
			await until(`event ${event}`, async () => (await balancer.ready())?.join() === wanted);
			appliedMs.push(performance.now() - beganMs);
		}
		const perEventMs = (cpuMs(renderer) - cpuBeforeMs) / events;
		const { visits, failed, failures } = await crowd.stop();
		const ascending = [...appliedMs].sort((a, b) => a - b);
		const at = (share: number) => (ascending[Math.floor((ascending.length - 1) * share)] ?? 0).toFixed(1);
		console.log(
			[
				name.padEnd(18),
				String(balancer.reloads() - reloads).padStart(7),
				String(visits).padStart(9),
				String(failed).padStart(7),
				spread(appliedMs).median.toFixed(1).padStart(19),
				at(0.9).padStart(5),
				at(0.99).padStart(5),
				at(1).padStart(5),
				perEventMs.toFixed(1).padStart(23),
			].join(" "),
			failed > 0 ? failures : "",
		);
	} finally {
		await stopProgram(renderer);
		await balancer.kill();
	}
}

function startRenderer(balancer: Balancer, block: string | undefined): ChildProcess {
	const source = `${balancer.file}.ctmpl`;
	const config = `${balancer.file}.hcl`;
	writeFileSync(source, balancer.template(block === undefined ? plainServers : '{{ haproxyServers "api" }}'));

	const command = block === undefined ? `command = "${balancer.reloadCommand}"` : "";
	const haproxy =
		block === undefined
			? ""
			: `haproxy { socket = "${balancer.socket}" config = "${balancer.file}" reload = "${balancer.reloadCommand}"
				backend "api" { server_line = "check inter 2s" ${block} } }`;

	writeFileSync(
		config,
		`consul { address = "${agent.host}:8500" }
		template { source = "${source}" destination = "${balancer.file}" ${command} }
		${haproxy}`,
	);

	return spawn(process.execPath, [`${dist}/disco-template.js`, "-config", config], {
		stdio: "ignore",
	});
}

async function registerAll(to: SourceAgent, { ports }: Upstreams, there: ReadonlySet<number>): Promise<void> {
	for (const port of ports) await (there.has(port) ? register(to, port) : deregister(to, port));
}

/** Adds or removes one instance; at least three remain. */
async function change(to: SourceAgent, { ports }: Upstreams, there: Set<number>, event: number): Promise<void> {
	const port = ports[(event * 7 + Math.floor(event / ports.length)) % ports.length] as number;
	if (there.has(port) && there.size > 3) {
		there.delete(port);
		await deregister(to, port);
	} else if (!there.has(port)) {
		there.add(port);
		await register(to, port);
	} else await change(to, { ports, close: upstreams.close }, there, event + 1);
}

function register({ client }: SourceAgent, port: number): Promise<void> {
	return client.catalog.register({
		Node: `n${port}`,
		Address: host,
		Service: { ID: `api-${port}`, Service: "api", Port: port },
	});
}

function deregister({ client }: SourceAgent, port: number): Promise<void> {
	return client.catalog.deregister({ Node: `n${port}` });
}
