import type { Clock, Network, Random } from "../../../../lib/env/index.ts";
import { type FakeClock, FakeNetwork, fakeRandom } from "../../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../../lib/log/index.ts";
import { startServer } from "../../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../../endpoints/endpoints.ts";
import { openToAll } from "../../../endpoints/index.ts";
import { listenOnServerPort } from "../../wire/first-byte.ts";
import { createForwardingEndpoints, type ForwardingOptions } from "../create-forwarding-endpoints.ts";
import { serveSnapshots } from "../families/snapshot.ts";
import { createServedMethods, type FireEvent } from "../served-methods.ts";

export const serverHost = "10.0.0.1";
export const serverAddress = `${serverHost}:8300`;

/** Serves these endpoints on a server port at `host` and `port` (0 picks a free port). */
export function serve(
	endpoints: Endpoints,
	{
		network,
		clock,
		host,
		port,
		datacenter = "dc1",
		fireEvent,
	}: {
		readonly network: Network;
		readonly clock: Clock;
		readonly host: string;
		readonly port: number;
		readonly datacenter?: string;
		readonly fireEvent?: FireEvent;
	},
) {
	return listenOnServerPort({
		network,
		clock,
		host,
		port,
		methods: createServedMethods(openToAll(endpoints), {
			datacenter,
			fireEvent,
		}),
		onRaft: async () => undefined,
		onSnapshot: serveSnapshots(openToAll(endpoints)),
	});
}

/** Returns the endpoints of a client agent. */
export function createClientEndpoints(
	deps: {
		readonly network: Network;
		readonly clock: Clock;
		readonly random?: Random;
		readonly servers: readonly string[];
	},
	options: Partial<ForwardingOptions> = {},
) {
	const { network, clock, servers, random = fakeRandom(2) } = deps;
	const endpoints = createForwardingEndpoints({
		network,
		clock,
		random,
		logger: silentLogger,
		datacenter: "dc1",
		ownEndpoints: undefined,
		isLeader: () => false,
		leaderAddress: () => "",
		servers: () => servers,
		event: undefined,
		...options,
	});

	return endpoints as Required<typeof endpoints> & { readonly kv: Required<Endpoints["kv"]> };
}

/** Starts a server and a client in one process, with their own clock and network. */
export async function startPair(options: Parameters<typeof startServer>[0] = {}) {
	const server = await startServer(options);
	const { clock } = server;

	const network = new FakeNetwork({ clock });
	await serve(server.endpoints, { network: network.host(serverHost), clock, host: serverHost, port: 8300 });

	const clientNetwork = network.host("10.0.0.2");
	const client = createClientEndpoints({ network: clientNetwork, clock, servers: [serverAddress] });

	return {
		...server,
		client,
		network,
		clientNetwork,
		during: <Value>(promise: Promise<Value>) => advanceUntilSettled(clock, promise),
	};
}

/**
 * Advances the clock step by step until the promise settles, and returns its value. Throws if it is still pending after
 * `limitMs`.
 */
export async function advanceUntilSettled<Value>(
	clock: FakeClock,
	promise: Promise<Value>,
	{ limitMs = 1_000, stepMs = 1 }: { readonly limitMs?: number; readonly stepMs?: number } = {},
): Promise<Value> {
	let isSettled = false;
	const onSettled = () => {
		isSettled = true;
	};
	promise.then(onSettled, onSettled);

	for (let elapsedMs = 0; elapsedMs < limitMs && !isSettled; elapsedMs += stepMs) await clock.advanceAsync(stepMs);
	if (!isSettled) throw new Error(`the promise did not settle within ${limitMs} ms`);
	return promise;
}
