import type { Clock } from "../../../lib/env/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../../lib/node/index.ts";
import { openToAll } from "../../endpoints/index.ts";
import { type CommandResult, createStateMachine } from "../../fsm/index.ts";
import { createLocalAgent, memoryStore } from "../../local/index.ts";
import { MemoryLog } from "../../raft/index.ts";
import { createServerEndpoints } from "../../runtime/server-endpoints.ts";
import { type GuardDependencies, guardEndpoints } from "../../security/authorization/guard/guard-endpoints.ts";
import { StateStore } from "../../state/index.ts";
import {
	createHttpServer,
	type HttpConfig,
	type HttpServer,
	type HttpServerOptions,
	responseFilters,
} from "../index.ts";

export interface TestAgent {
	readonly base: string;
	readonly port: number;
	readonly server: HttpServer;
	readonly store: StateStore;
}

const cleanups: (() => Promise<void> | void)[] = [];

/** Closes all agents. Call it after each test. */
export async function closeAgents(): Promise<void> {
	for (let close = cleanups.pop(); close !== undefined; close = cleanups.pop()) await close();
}

export const put = (url: string, body: unknown = "", headers: Record<string, string> = {}) =>
	fetch(url, { method: "PUT", body: typeof body === "string" ? body : JSON.stringify(body), headers });

export const list = async (url: string) => (await (await fetch(url)).json()) as Record<string, unknown>[];

/** Starts an agent on a free port, without checks or DNS. */
export async function agent(
	config: Partial<HttpConfig> = {},
	/**
	 * With `permissions`, the endpoints check permissions too. Use `currentPermissions` instead for permissions that
	 * change while the agent runs.
	 */
	{
		currentPermissions,
		...overrides
	}: Partial<HttpServerOptions> & {
		readonly currentPermissions?: () => HttpServerOptions["permissions"];
	} = {},
	/** The clock of the endpoints, for their waits, batches and delays. */
	rpcClock: Clock = nodeClock,
): Promise<TestAgent> {
	const store = new StateStore({ wakeSlices: (slice) => void setImmediate(slice), hashSecret: String });
	const log = new MemoryLog<CommandResult>({ machine: createStateMachine(store) });
	await log.start();
	const unguarded = createServerEndpoints({
		store,
		log,
		clock: rpcClock,
		random: nodeRandom,
		datacenter: "dc1",
		leaderAddress: () => "127.0.0.1:8300",
		peerAddresses: () => ["127.0.0.1:8300"],
	});

	const { permissions } = overrides;
	const guard = { datacenter: "dc1", state: store, filters: responseFilters, keyListPolicy: false };
	const endpoints =
		permissions === undefined
			? openToAll(unguarded)
			: guardEndpoints(unguarded, { ...guard, permissions: permissions as GuardDependencies["permissions"] });

	const local = await createLocalAgent({
		identity: { id: "", node: "n1", address: "127.0.0.1", datacenter: "dc1", taggedAddresses: {}, meta: {} },
		own: { checks: [] },
		store: memoryStore,
		endpoints,
		openRunner: () => ({ start: () => {}, stop: () => {}, renew: () => {} }),
		clock: nodeClock,
		random: nodeRandom,
		logger: silentLogger,
		members: () => [],
		scriptChecks: false,
	});
	cleanups.push(() => local.close());

	const options: HttpServerOptions = {
		config: {
			listen: [{ host: "127.0.0.1", port: 0 }],
			nodeName: "n1",
			datacenter: "dc1",
			pretty: false,
			scriptChecks: false,
			compat: false,
			...config,
		},
		endpoints,
		local,
		self: () => ({ Config: { NodeName: "n1" } }),
		reload: async () => {},
		leave: async () => {},
		logger: silentLogger,
		clock: nodeClock,
		cache: {
			store,
			mayServeReads: () => true,
			onLeadership: () => {},
			hasLastingPermissions: () => permissions === undefined,
		},
		...overrides,
	};
	if (currentPermissions !== undefined)
		Object.defineProperty(options, "permissions", { get: currentPermissions, enumerable: true });

	const server = createHttpServer(options);
	cleanups.push(() => server.close());
	const [address] = await server.start();
	if (address === undefined || !("port" in address)) throw new Error("the test agent is not listening on a TCP port");
	return { base: `http://127.0.0.1:${address.port}`, port: address.port, server, store };
}
