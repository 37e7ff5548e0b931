// Runs a task of `npm run bench`, `npm run sim` or `npm run generate`: run.ts GROUP NAME [ARGUMENT...]. Without a name,
// it lists the tasks of the group.
import { spawn } from "node:child_process";
import { once } from "node:events";

interface Task {
	readonly summary: string;
	/** The arguments for Node. */
	readonly command: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
}

const script = (path: string, summary: string, ...nodeFlags: readonly string[]): Task => ({
	summary,
	command: [...nodeFlags, "--import", "tsx", path],
});

const largeHeap = ["--max-old-space-size=12000", "--max-semi-space-size=64"];

const groups: Readonly<Record<string, Readonly<Record<string, Task>>>> = {
	bench: {
		all: script("bench/all.ts", "all figures of bench/README.md, the manual and the README"),
		mission: script("bench/mission/main.ts", "from Docker's event to HAProxy, compared with Consul and its tools"),
		agent: script("bench/main.ts", "HTTP, DNS, memory and templates, compared with Consul and consul-template"),
		cluster: script("bench/cluster.ts", "three servers and a client agent, compared with Consul"),
		wide: script("bench/wide/main.ts", "each function, command and kind of check at two sizes, worst first"),
		checks: script("bench/checks.ts", "10,000 health checks at one agent"),
		overload: script("bench/overload.ts", "a cluster under ten times the load that it can handle"),
		"large-inputs": script("bench/large-inputs.ts", "the largest requests that a server accepts"),
		gossip: script("bench/gossip.ts", "the cost of membership, compared with Serf"),
		etcd: script("bench/etcd.ts", "the log in etcd, compared with Raft"),
		"web-ui": script("bench/web-ui.ts", "the web UI with many services"),
		start: script("bench/start.ts", "the start time of the command line, and an idle server"),
		registrator: script("bench/registrator.ts", "the time from Docker's event to the catalog"),
		"template-limits": script("bench/template-limits.ts", "the limits and start time of disco-template"),
		"load-balancing": script("bench/load-balancing.ts", "servers that come and go under load"),
		env: script("bench/env.ts", "the start and restart time of disco-env"),
		secrets: script("bench/secrets.ts", "secrets from Vault, compared with consul-template"),
		"secret-keys": script("bench/secret-keys.ts", "the CPU time for reading a secret key, and an ordinary one"),
		edge: script("bench/edge.ts", "routes, compared with Traefik and Caddy"),
		leaks: script("bench/leaks/main.ts", "requests that reach the wrong container, compared with Traefik"),
		"edge-scale": script("bench/edge/scale.ts", "500 and 5,000 routes, compared with Traefik"),
		"plain-route": script("bench/plain-route.ts", "a plain route, compared with a minimal HAProxy"),
		traffic: script("bench/traffic/main.ts", "one bad replica, compared with Traefik and Caddy"),
		idle: script("bench/idle/main.ts", "idle machines, compared with Traefik"),
		machines: script("bench/machines.ts", "three machines with disco-edge"),
		deploy: script("bench/deploy.ts", "disco deploy, compared with docker compose up"),
	},
	sim: {
		seeds: script("scripts/sim-seeds.ts", "clusters under faults, one for each seed"),
		env: script("envconsul/testing/main.ts", "disco-env under faults, one run for each seed"),
		template: script("scripts/sim-template.ts", "disco-template under faults, one run for each seed"),
		gossip: script("scripts/sim.ts", "one gossip pool under faults"),
		large: script("scripts/sim-large.ts", "one gossip pool of up to 10,000 members", ...largeHeap),
		scale: script("scripts/sim-scale.ts", "how fast gossip spreads, and false alarms", ...largeHeap),
	},
	generate: {
		client: script("scripts/client-document.ts", "docs/internals/client.md"),
		"command-line": {
			summary: "docs/reference/command-line.md",
			command: ["--import", "./test/support/load-typescript.mjs", "scripts/command-line-document.ts"],
		},
		labels: script("scripts/labels-document.ts", "docs/migration/labels.md"),
		metrics: script("scripts/metrics-document.ts", "docs/reference/metrics.md"),
		imports: { summary: "docs/internals/imports.md", command: ["scripts/import-table.mjs"] },
		matrix: {
			summary: "the table in docs/internals/compatibility.md",
			command: ["node_modules/vitest/vitest.mjs", "run", "--project", "e2e", "test/matrix"],
			env: { DISCO_MATRIX: "write" },
		},
		pictures: script("scripts/ui-pictures.ts", "the screenshots in docs/images"),
	},
};

async function run(task: Task, args: readonly string[]): Promise<number> {
	const env = { ...process.env, ...task.env };
	const child = spawn(process.execPath, [...task.command, ...args], { stdio: "inherit", env });

	// The task cleans up after a signal, so wait for it. The terminal sends it SIGINT directly.
	process.on("SIGINT", () => undefined);
	process.on("SIGTERM", () => child.kill("SIGTERM"));

	const [exitCode] = await once(child, "exit");
	return exitCode ?? 1;
}

const [group = "", name, ...args] = process.argv.slice(2);
const tasks = new Map(Object.entries(groups[group] ?? {}));
const task = tasks.get(name ?? "");

if (task === undefined) {
	if (name !== undefined) console.error(`${group}: unknown task "${name}"`);
	console.error(`Usage: npm run ${group} -- NAME [ARGUMENT...]\n`);
	for (const [each, { summary }] of tasks) console.error(`  ${each.padEnd(16)} ${summary}`);
	process.exitCode = 2;
} else {
	process.exitCode = await run(task, args);
}
