import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../client/index.ts";
import { register, startBalancer } from "../../test/routes/support.ts";
import { discoWords, startDevAgent } from "../../test/support/dev-agents.ts";
import { type Background, background } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { host, type Site } from "./scenarios.ts";

export const port = 8080;

export interface Running {
	readonly programs: readonly Pick<Background, "stop">[];
	/** Only disco has this. */
	readonly client?: Client;
}

type Start = (sites: readonly Site[], directory: string) => Running | Promise<Running>;

/**
 * The tuned variants prefer idle replicas, and use passive health checks that trip after five failures in ten seconds.
 */
export const contenders: Readonly<Record<string, Start>> = {
	disco: startDisco,
	traefik: (sites, directory) => startTraefik(sites, directory, {}),
	"traefik-tuned": (sites, directory) =>
		startTraefik(sites, directory, {
			strategy: "p2c",
			passiveHealthCheck: { failureWindow: "10s", maxFailedAttempts: 5 },
		}),
	caddy: (sites, directory) => startCaddy(sites, directory, []),
	"caddy-tuned": (sites, directory) =>
		startCaddy(sites, directory, ["lb_policy least_conn", "fail_duration 10s", "max_fails 5", "unhealthy_status 5xx"]),
};

async function startDisco(sites: readonly Site[], directory: string): Promise<Running> {
	const agent = await startDevAgent(discoWords, host);
	for (const { name, replicas } of sites) {
		for (const [at, replica] of replicas.entries()) {
			const labels = { route: `http://${name}.test`, route_weight: String(replica.weight) };
			await register(agent.client, `${name}/${name}-${at}`, replica, labels);
		}
	}

	const args = [`-program=${programPath("haproxy-3.2")}`];
	const balancer = await startBalancer({
		host,
		httpPort: port,
		agent: agent.address,
		dataDir: join(directory, "data"),
		args,
	});
	return { programs: [balancer, agent], client: agent.client };
}

function startTraefik(sites: readonly Site[], directory: string, tuning: object): Running {
	const each = (entry: (site: Site) => object) => Object.fromEntries(sites.map((site) => [site.name, entry(site)]));
	const routers = each(({ name }) => ({ rule: `Host(\`${name}.test\`)`, service: name }));
	const services = each(({ replicas }) => ({
		loadBalancer: {
			...tuning,
			servers: replicas.map(({ Port, weight }) => ({ url: `http://${host}:${Port}`, weight })),
		},
	}));
	const file = join(directory, "traefik.yaml");
	writeFileSync(file, JSON.stringify({ http: { routers, services } }));

	const args = [
		"--global.checkNewVersion=false",
		"--global.sendAnonymousUsage=false",
		`--entryPoints.web.address=${host}:${port}`,
		`--providers.file.filename=${file}`,
	];
	return { programs: [background(programPath("traefik"), args)] };
}

function startCaddy(sites: readonly Site[], directory: string, tuning: readonly string[]): Running {
	const globals = ["{", "admin off", "auto_https off", `default_bind ${host}`, "log {", "output discard", "}", "}"];
	const blocks = sites.flatMap(({ name, replicas }) => {
		const upstreams = replicas.map(({ Port }) => `to ${host}:${Port}`);
		return [`http://${name}.test:${port} {`, "reverse_proxy {", ...upstreams, ...tuning, "}", "}"];
	});
	const file = join(directory, "Caddyfile");
	writeFileSync(file, [...globals, ...blocks].join("\n"));

	const env = { XDG_DATA_HOME: directory, XDG_CONFIG_HOME: directory };
	return { programs: [background(programPath("caddy"), ["run", "--config", file], { env })] };
}
