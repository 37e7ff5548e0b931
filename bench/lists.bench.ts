/**
 * Measures how much CPU time the state needs for a list after one instance has changed, with 100,000 instances of
 * 10,000 services on 1,000 nodes. The event loop is blocked for that long. It only prints the results.
 *
 *     node --import tsx bench/lists.bench.ts            BENCH_ROUNDS=9
 */

import { type CheckContent, StateStore } from "../agent/state/index.ts";
import { withoutPause } from "../lib/async/steps.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 9);
const [nodes, services, instances] = [1_000, 10_000, 100_000];

const store = new StateStore({ wakeSlices: (slice) => void setImmediate(slice), hashSecret: String });
let index = 1;

function register(number: number, tag: string): void {
	const id = `s${number % services}-${number}`;
	const check: CheckContent = {
		...{ checkId: `${id}-check`, name: "GET /health", status: "passing", notes: "", output: `HTTP GET: 200 ${tag}` },
		...{ serviceId: id, serviceName: `s${number % services}`, serviceTags: [tag], type: "http", interval: "10s" },
		...{ timeout: "", exposedPort: 0, definition: {} },
	};
	store.register(index++, {
		...{
			node: `node-${number % nodes}`,
			id: "",
			address: "10.0.0.1",
			datacenter: "dc1",
			taggedAddresses: null,
			meta: null,
		},
		skipNodeUpdate: false,
		service: {
			...{ id, service: `s${number % services}`, kind: "", tags: [tag, "http"], address: "", taggedAddresses: null },
			...{ meta: null, port: 80, weights: { passing: 1, warning: 1 }, enableTagOverride: false },
		},
		checks: [check],
	});
}

for (let number = 0; number < instances; number++) register(number, "v1");

const reads: Readonly<Record<string, () => unknown>> = {
	"all services": () => withoutPause(store.services()),
	"all services of nodes with metadata": () => withoutPause(store.services(undefined, { rack: "r1" })),
	"checks in any state": () => withoutPause(store.checksInState("any")),
	"critical checks": () => withoutPause(store.checksInState("critical")),
	nodes: () => store.nodes(),
	"instances of all services": () => withoutPause(store.allServices()),
	"all nodes with services": () => withoutPause(store.allNodes()),
};
for (const [name, read] of Object.entries(reads)) {
	read();
	const ms: number[] = [];
	for (let round = 0; round < rounds; round++) {
		register(round, `v${index}`);
		const before = process.cpuUsage();
		read();
		const { user, system } = process.cpuUsage(before);
		ms.push((user + system) / 1000);
	}
	console.log(`${name.padEnd(40)} ${formatSpread(spread(ms))} ms`);
}
