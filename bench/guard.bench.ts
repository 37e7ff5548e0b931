/**
 * Measures the CPU time that checking a token adds to a read on a server, without the network. It only prints the
 * results.
 *
 *     node --import tsx bench/guard.bench.ts
 */

import {
	bytes,
	read,
	registration,
	serviceContent,
	startServer,
	write,
} from "../agent/datacenter/testing/test-server.ts";
import type { Endpoints, ReadOptions } from "../agent/endpoints/index.ts";
import { guardEndpoints } from "../agent/security/authorization/guard/guard-endpoints.ts";
import { createServerPermissions } from "../agent/security/authorization/guard/server-permissions.ts";
import { token } from "../agent/security/authorization/guard/testing/acl-records.ts";
import { cacheHashes } from "../agent/security/tokens/hash-cache.ts";
import { nodeClock, sha256 } from "../lib/node/index.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = 15;
const reads = 200_000;

const { endpoints: own, store } = await startServer();
for (let node = 0; node < 20; node++) {
	await own.catalog.register(registration(`n${node}`, { service: serviceContent("web") }), write);
}
await own.kv.write({ operation: "set", key: "a", value: bytes("1"), flags: 0n }, write);
const rules = ["key", "node", "service"].map((name) => `${name}_prefix "" { policy = "read" }`).join("\n");
store.acl.policies.set(100, { id: "p", name: "read", description: "", rules, datacenters: [] });
const reader = token("reader", { policies: ["p"] });
store.acl.tokens.set(101, reader, 0);

const all = () => () => true;
const guarded = guardEndpoints(own, {
	state: store,
	filters: {
		node: all,
		service: all,
		check: all,
		nodeInfo: all,
		catalogService: all,
		instance: all,
		listedService: all,
	},
	keyListPolicy: false,
	datacenter: "dc1",
	permissions: createServerPermissions({
		tables: () => store.acl,
		hash: cacheHashes(sha256),
		datacenter: "dc1",
		defaultPolicy: "deny",
		clock: nodeClock,
	}),
});
const options: ReadOptions = { ...read, token: reader.secretId };
const questions: Readonly<Record<string, (endpoints: Endpoints) => Promise<unknown>>> = {
	"one key": ({ kv }) => kv.get("a", options),
	"20 instances": ({ health }) => health.service("web", options),
};

async function costUs(ask: () => Promise<unknown>): Promise<number> {
	const before = process.cpuUsage();
	for (let index = 0; index < reads; index++) await ask();
	const { user, system } = process.cpuUsage(before);
	return (user + system) / reads;
}

console.log(`us per read, ${rounds} rounds: without access control, with a token`);
for (const [name, question] of Object.entries(questions)) {
	const open: number[] = [];
	const checked: number[] = [];
	for (let round = 0; round < rounds; round++) {
		open.push(await costUs(() => question(own)));
		checked.push(await costUs(() => question(guarded)));
	}
	console.log(`${name.padEnd(14)}${formatSpread(spread(open))}   ${formatSpread(spread(checked))}`);
}
process.exit(0);
