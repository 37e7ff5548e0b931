// Client-side discovery: the program itself chooses an instance for each request, without a load balancer.
// node client.mjs uses the typed client; node client.mjs srv HOST looks up SRV records.
import { Resolver } from "node:dns/promises";
import { setTimeout as pause } from "node:timers/promises";
import { createClient } from "disco/client";

const requests = 100;

/** Picks an instance at random, in proportion to its `weight`. */
function pickWeighted(instances) {
	let left = Math.random() * instances.reduce((sum, { weight }) => sum + weight, 0);
	for (const instance of instances) {
		left -= instance.weight;
		if (left < 0) return instance;
	}
	return instances.at(-1);
}

async function* fromAgent() {
	const client = createClient({ address: process.env.CONSUL_HTTP_ADDR });
	let instances = [];
	const stop = new AbortController();

	// One stream delivers all changes, so choosing an instance needs no request.
	const following = (async () => {
		for await (const { value } of client.changes.service("web", { passing: true, signal: stop.signal })) {
			instances = value.map(({ Service, Node }) => ({
				host: Service.Address || Node.Address,
				port: Service.Port,
				weight: Service.Weights?.Passing ?? 1,
			}));
		}
	})();

	while (instances.length === 0) await pause(10);
	for (let request = 0; request < requests; request++) yield pickWeighted(instances);

	stop.abort();
	await following;
	client.close();
}

async function* fromDns(host) {
	const resolver = new Resolver();
	resolver.setServers([`${host}:8600`]);
	for (let request = 0; request < requests; request++) {
		const records = await resolver.resolveSrv("web.service.consul");
		const { name, port } = pickWeighted(records);
		const [address] = await resolver.resolve4(name);
		yield { host: address, port };
	}
}

const counts = {};
for await (const { host, port } of process.argv[2] === "srv" ? fromDns(process.argv[3]) : fromAgent()) {
	const body = (await (await fetch(`http://${host}:${port}/`)).text()).trim();
	counts[body] = (counts[body] ?? 0) + 1;
}
console.log(JSON.stringify(Object.fromEntries(Object.entries(counts).sort())));
