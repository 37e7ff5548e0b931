import type { Listener } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Explain, GuardedEndpoints } from "../endpoints/index.ts";
import { currentSealKey, removedIds, serveJoin } from "../enrollment/credentials/index.ts";
import { responseFilters } from "../http/index.ts";
import { countServedCalls } from "../metrics/index.ts";
import { createServedMethods, type GrpcService, listenOnServerPort, serveSnapshots } from "../rpc/index.ts";
import type { Access } from "./access.ts";
import type { ServerCore, ServerDependencies } from "./server-dependencies.ts";

interface PortServices {
	/** The address to listen on. */
	readonly host: string;
	readonly endpoints: GuardedEndpoints;
	readonly grpc: GrpcService;
	readonly access: Access;
	readonly explain: Explain;
}

/**
 * Opens the port on which this server accepts RPC, Raft, gRPC and join requests from other agents. Returns undefined if
 * the port is disabled on a single server, or in dev mode if the port is already in use.
 */
export async function openServerPort(
	{ config, active, pool, network, rpcTls, queue, metrics, clock, logger }: ServerDependencies,
	{ engine, cluster, datacenters }: ServerCore,
	{ host, endpoints, grpc, access, explain }: PortServices,
): Promise<Listener | undefined> {
	const { server: port } = config.ports;
	if (port < 0) {
		if (config.bootstrap || cluster.standsAlone()) return undefined;
		throw new DiscoError(
			"CONFIG_INVALID",
			"ports.server is -1, but servers reach each other through this port; set a port number, or run a single server with -bootstrap",
		);
	}

	try {
		return await listenOnServerPort({
			network,
			clock,
			host,
			port,
			...config.cluster.serverPort,
			queue,
			methods: countServedCalls(
				createServedMethods(endpoints, {
					datacenter: config.datacenter,
					filters: responseFilters,
					logState: () => engine.log.state(),
					raftServers: () => engine.raft?.serverIds() ?? [],
					recoveries: (callerId) => engine.raft?.reportRecoveries(callerId),
					removedAgents: () => removedIds(engine.store),
					nowMs: () => clock.nowMs(),
					explain,
					autoEncrypt: () =>
						active.current().config.issuesCertificates ? rpcTls.getVerificationSettings() : undefined,
					fireEvent: async (datacenter, event) => {
						if (datacenter !== "" && datacenter !== config.datacenter) {
							return datacenters.broadcastEvent(datacenter, event);
						}
						await access.requireEvent(event.token, event.name);
						pool()?.spread(event.name, event.payload);
					},
				}),
				metrics,
			),
			onRaft: async (connection) => engine.raft?.serve(connection),
			onSnapshot: serveSnapshots(endpoints),
			...rpcTls,
			onJoin: serveJoin({
				enrollment: () => endpoints.enrollment,
				sealKey: () => currentSealKey(active.current().config, engine.store),
				clock,
				logger: logger.named("agent.join"),
			}),
			onGrpc: (connection) => grpc.serve(connection),
		});
	} catch (error) {
		if (errorCode(error) !== "ADDRESS_IN_USE") throw error;

		if (!config.dev) {
			const text = `RPC: ${errorMessage(error)}; stop the other program or choose another port (ports.server, -server-port)`;
			throw new DiscoError("ADDRESS_IN_USE", text, { cause: error });
		}

		logger.warn(`other agents cannot reach this server: ${errorMessage(error)} (ports.server)`);
		return undefined;
	}
}
