// The datacenter shown in the web UI's screenshots: three servers with services, routes, keys and locks. It is healthy
// at first, and then loses a server and some instances.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../client/index.ts";
import type { RouteReport } from "../protocol/api/index.ts";
import { ClusterAgent } from "../test/cluster/cluster.ts";
import { eventually } from "../test/support/programs.ts";

const settings = `
	performance { raft_multiplier = 3 }
	gossip_lan { probe_interval = "300ms" probe_timeout = "250ms" }
	autopilot { server_stabilization_time = "0s" }
	node_meta { rack = "r2" }`;

/** The servers on which each service has an instance, and its route. */
const services: Readonly<Record<string, readonly [servers: string, route?: string]>> = {
	api: ["111222", "api.example.com"],
	payments: ["12", "pay.example.com"],
	cart: ["112", "shop.example.com/cart"],
	shop: ["1122", "shop.example.com"],
	docs: ["12", "docs.example.com"],
	website: ["12", "example.com"],
	archive: ["1", "http://old.example.com"],
	scheduler: ["3"],
	search: ["123"],
	mailer: ["13"],
	...Object.fromEntries(["auth", "billing", "cache", "orders", "postgres", "queue"].map((name) => [name, ["12"]])),
};

const instances = Object.entries(services).flatMap(([service, [servers]], number) =>
	[...servers].map((server, at) => ({
		service,
		id: `${service}-${at + 1}`,
		server: Number(server),
		address: `10.0.0.1${server}`,
		port: 31_001 + 10 * number + at,
	})),
);

const failing = ["api-6", "payments-1", "payments-2"];

export interface Scene {
	/** The address of the first server. */
	readonly host: string;
	readonly client: Client;
	readonly startMs: number;
	/** Plays the changes that lead to the outage. */
	playOutage(): Promise<void>;
	stop(): Promise<void>;
}

/** Starts the servers at `NETWORK.1` to `.3`, and registers the services. */
export async function startScene(network: string): Promise<Scene> {
	const dir = mkdtempSync(join(tmpdir(), "disco-scene-"));
	const servers = [1, 2, 3].map((number) => {
		const role = number === 1 ? "-bootstrap" : `-retry-join=${network}.1`;
		const args = ["-server", "-ui", role, "-retry-interval=500ms", `-data-dir=${join(dir, `${number}`)}`];
		return new ClusterAgent(`fra-${number}`, `${network}.${number}`, [...args, "-hcl", settings]);
	});

	const { client, host } = servers[0] as ClusterAgent;
	const ended = new AbortController();
	let announcing: Promise<void> | undefined;

	const stop = async () => {
		ended.abort();
		await announcing;
		for (const server of servers) server.client.close();
		await Promise.all(servers.map((server) => server.end("SIGKILL")));
		rmSync(dir, { recursive: true, force: true });
	};

	try {
		for (const server of servers) server.start();
		await eventually("three voters", async () => (await client.operator.autopilotState()).Voters.length === 3, 90_000);
		await register(servers);
		const startMs = Date.now();
		let hasOutage = false;
		announcing = announce(client, () => hasOutage, ended.signal);
		watch(host, ended.signal);

		const playOutage = async () => {
			await play(servers);
			hasOutage = true;
		};
		return { host, client, startMs, playOutage, stop };
	} catch (error) {
		await stop();
		throw error;
	}
}

async function register(servers: readonly ClusterAgent[]): Promise<void> {
	const { client } = servers[0] as ClusterAgent;
	for (const { service, id, server, address, port } of instances) {
		await servers[server - 1]?.client.agent.registerService({
			...{ ID: id, Name: service, Address: address, Port: port },
			Tags: service === "api" ? ["prod", "v2.14.0"] : ["prod"],
			Meta: { team: "core" },
			Check: { CheckID: id, Name: "GET /health", TTL: "1h", Status: "passing" },
		});
	}

	for (const [name, value] of Object.entries({ DB_HOST: "10.0.0.5", LOG_LEVEL: "info", PORT: "3000" })) {
		for (const service of ["api", "payments"]) await client.kv.put(`service/${service}/prod/${name}`, value);
	}

	await client.kv.put("app/web.json", '{\n  "port": 8080,\n  "workers": 4,\n  "log": "info"\n}\n');
	await client.kv.put("app/worker.yaml", "queue: mail\nworkers: 2\n");
	const session = await client.session.create({ Name: "deploy of api", Node: "fra-2", TTL: "1h" });
	await client.kv.put("locks/deploy", "v2.14.0", { acquire: session });
	await client.event.fire("deploy", { payload: "api v2.14.0" });
}

/** Plays the scene's changes. The pauses spread them across the bars of a service's history. */
async function play(servers: readonly ClusterAgent[]): Promise<void> {
	const { client } = servers[0] as ClusterAgent;
	const setCheck = async (id: string, status: "passing" | "warning" | "critical", text: string) => {
		const { server = 1, address, port } = instances.find((each) => each.id === id) ?? {};
		const output = `HTTP GET http://${address}:${port}/health: ${text}`;
		await servers[server - 1]?.client.agent.updateCheck(id, { status, output });
	};

	await sleep(2_000);
	await client.agent.serviceMaintenance("api-3", true, { reason: "new disk" });
	await sleep(2_000);
	await client.agent.serviceMaintenance("api-3", false);
	await client.kv.put("app/web.json", '{\n  "port": 8080,\n  "workers": 8,\n  "log": "info"\n}\n', {
		...{ author: "anna", note: "more workers for the sale" },
	});
	await setCheck("cart-2", "warning", "429 Too Many Requests Output: ");
	await setCheck("api-4", "warning", "429 Too Many Requests Output: ");
	await sleep(500);
	await setCheck("api-4", "passing", "200 OK Output: ok");
	await servers[2]?.end("SIGKILL");
	await eventually("the removal", async () => (await client.catalog.service("scheduler")).value.length === 0, 90_000);
	await setCheck("api-6", "critical", '503 Service Unavailable Output: {"status":"down","error":"cache is not ready"}');
	await client.kv.put("service/payments/prod/DB_HOST", "10.0.0.6");

	const exhausted =
		"500 Internal Server Error Output: connection pool exhausted: postgres 10.0.0.6:5432 timeout after 5000ms";
	for (const id of ["payments-1", "payments-2"]) await setCheck(id, "critical", exhausted);
	await sleep(500);
	await client.kv.put("service/api/prod/LOG_LEVEL", "debug");
}

/** Sends the reports that two balancers and a template would send. */
async function announce(client: Client, hasOutage: () => boolean, ended: AbortSignal): Promise<void> {
	const tool = { Name: "disco-template", Version: "", StartedAt: new Date().toISOString(), Ready: true };
	const file = {
		...{ Name: "targets.ctmpl", Destination: "/etc/prometheus/targets.json", State: "rendered" as const },
		...{ WaitsFor: [], Uses: [{ Kind: "service" as const, Name: "api" }], LeftOut: [], Error: "", Diff: "" },
		...{ ChangedAt: tool.StartedAt, Cause: "health.service(api)" },
	};

	for (let round = 0; !ended.aborted; round++) {
		const Routes = Object.keys(services).flatMap((service, at) =>
			buildRouteReports(service, at, 50 + ((round * 7) % 13), hasOutage()),
		);
		for (const Host of ["edge-1", "edge-2"])
			await client.consumers.announce({
				...tool,
				ID: "7",
				Host,
				Summary: `${Routes.length} routes`,
				Files: [],
				Routes,
			});
		await client.consumers.announce({ ...tool, ID: "9", Host: "fra-1", Summary: "1 template", Files: [file] });
		await sleep(1_000);
	}
}

function buildRouteReports(service: string, number: number, rate: number, hasOutage: boolean): readonly RouteReport[] {
	const [, address] = services[service] ?? [];
	if (address === undefined) return [];
	const traffic = (RequestsPerSecond: number, ErrorsPerSecond = 0) => ({
		Requests: 0,
		Errors: 0,
		RequestsPerSecond,
		ErrorsPerSecond,
	});

	const Instances = instances
		.filter((each) => each.service === service && !(hasOutage && each.server === 3))
		.map(({ id, server, address: host, port }, at) => {
			const place = { ID: id, Node: `fra-${server}`, Address: `${host}:${port}` };
			return hasOutage && failing.includes(id)
				? { ...place, State: "critical" as const, Problem: 'its check "GET /health" fails', Traffic: traffic(0) }
				: { ...place, State: "ready" as const, Problem: "", Traffic: traffic(rate / (1 + number / 2) + at) };
		});

	const Problems = Instances.filter(({ Problem }) => Problem !== "").map(({ ID, Problem }) => `${ID}: ${Problem}`);
	const Ready = Instances.length - Problems.length;
	const NotAfter = new Date(Date.now() + (74.5 - 6 * number) * 86_400_000).toISOString();

	return [
		{
			...{ Address: address, Service: service, Ready, Total: Instances.length, Problems, Instances },
			State: Ready === 0 ? "down" : Problems.length > 0 ? "degraded" : "ok",
			...(Problems.length > 0 && { Cause: "check-failing" as const }),
			Options: service === "api" ? ["limit 100/10s"] : [],
			Traffic:
				Ready === 0
					? traffic(20, 20)
					: traffic(Instances.reduce((sum, each) => sum + each.Traffic.RequestsPerSecond, 0)),
			...(address.startsWith("http:") ? {} : { Certificate: { Source: "acme", NotAfter } }),
		},
	];
}

/** Opens blocking queries like real programs, so that they appear under "Used by". */
function watch(host: string, signal: AbortSignal): void {
	const clients = [
		["health/service/api", { "X-Disco-Client": "disco-template;9;fra-1" }],
		["health/service/api", { "User-Agent": "Traefik/3.1" }],
		["kv/app/web.json", { "X-Disco-Client": "disco-env;12;fra-2" }],
	] as const;
	// The requests end when the scene is stopped.
	for (const [path, headers] of clients)
		fetch(`http://${host}:8500/v1/${path}?index=1000000&wait=10m`, { headers, signal }).catch(() => {});
}
