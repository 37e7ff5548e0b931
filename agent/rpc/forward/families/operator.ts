import type { Infer } from "../../../../lib/msgpack/index.ts";
import { decodeTime } from "../../../../lib/msgpack/index.ts";
import { autopilotDefaults } from "../../../datacenter/index.ts";
import type { AutopilotHealth, Endpoints, OperatorEndpoints } from "../../../endpoints/index.ts";
import type { CatalogUsage } from "../../../state/index.ts";
import { encodeTimeMs, newRecord } from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import type { autopilotHealth, autopilotState, usage } from "../../wire/structs.ts";
import { type Caller, sendRawRead, sendRead, sendWrite, servedRead, toReadOptions, toWriteOptions } from "../caller.ts";
import { keyringClient } from "./keyring.ts";

type WireHealth = Infer<typeof autopilotHealth>;
type WireState = Infer<typeof autopilotState>;

const nanosecondsPerMs = 1e6;
/**
 * The names that the gossip protocol (Serf) uses for the status of a member. A status is sent as its index in this
 * list.
 */
const serfStatuses: readonly string[] = ["none", "alive", "leaving", "left", "failed"];
/** The Raft protocol version that Consul's servers report. */
const raftProtocolVersion = "3";

/** Returns operator endpoints (Raft, autopilot, keyring and usage) that send each call to a server. */
export function operatorClient(caller: Caller): OperatorEndpoints {
	return {
		keyring: keyringClient(caller),
		async raftConfiguration(options) {
			const { Servers, Index: index } = await sendRawRead(caller, methods.raftConfiguration, {}, options);
			const servers = (Servers ?? []).map(({ ID, Node, Address, Leader, Voter, LastIndex }) => ({
				id: ID,
				node: Node,
				address: Address,
				leader: Leader,
				voter: Voter,
				lastIndex: LastIndex,
			}));
			return { servers, index };
		},
		async removePeer(peer, options) {
			if ("id" in peer) await sendWrite(caller, methods.removePeerById, { ID: peer.id }, options);
			else await sendWrite(caller, methods.removePeerByAddress, { Address: peer.address }, options);
		},
		async transferLeadership(id, options) {
			await sendWrite(caller, methods.transferLeadership, { ID: id ?? "" }, options);
		},
		async autopilotConfiguration(options) {
			const config = await sendRawRead(caller, methods.autopilotGet, {}, options);
			// This reply carries no query metadata, so use the configuration's own index and defaults for the rest.
			return {
				value: config,
				index: Math.max(1, config.modifyIndex),
				knownLeader: true,
				lastContactMs: 0,
			};
		},
		async setAutopilotConfiguration(content, index, options) {
			const Config = newRecord({ ...autopilotDefaults, ...content }, index);
			const CAS = index !== undefined;
			const wasApplied = await sendWrite(caller, methods.autopilotSet, { Config, CAS }, options);
			// Consul replies false to a request without check-and-set (CAS) even on success, so ignore the reply in that
			// case.
			return !CAS || wasApplied;
		},
		autopilotHealth: async (options) => healthFromWire(await sendRawRead(caller, methods.serverHealth, {}, options)),
		usage: (options) =>
			sendRead(caller, methods.usage, {
				fields: {},
				options,
				extract: ({ Usage }) => usageFromWire(Object.values(Usage ?? {})[0]),
			}),
	};
}

/**
 * Returns the RPC methods that receive the calls of `operatorClient` on a server. `datacenter` is this server's
 * datacenter.
 */
export function operatorServed(
	{ operator }: Endpoints,
	{ datacenter }: { readonly datacenter: string },
): ServedMethod[] {
	if (operator === undefined) return [];
	return [
		bindHandler(methods.raftConfiguration, async (argument, call) => {
			const { servers, index } = await operator.raftConfiguration(toReadOptions(argument, call));
			const Servers = servers.map(({ id, node, address, leader, voter, lastIndex = 0 }) => ({
				ID: id,
				Node: node,
				Address: address,
				Leader: leader,
				Voter: voter,
				ProtocolVersion: raftProtocolVersion,
				LastIndex: lastIndex,
			}));
			return { Servers, Index: index };
		}),
		bindHandler(methods.removePeerById, async (argument) => {
			await operator.removePeer({ id: argument.ID }, toWriteOptions(argument));
			return {};
		}),
		bindHandler(methods.removePeerByAddress, async (argument) => {
			await operator.removePeer({ address: argument.Address }, toWriteOptions(argument));
			return {};
		}),
		bindHandler(methods.transferLeadership, async (argument) => {
			await operator.transferLeadership(argument.ID === "" ? undefined : argument.ID, toWriteOptions(argument));
			return {};
		}),
		bindHandler(
			methods.autopilotGet,
			async (argument, call) => (await operator.autopilotConfiguration(toReadOptions(argument, call))).value,
		),
		bindHandler(methods.autopilotSet, async (argument) => {
			const { createIndex: _, modifyIndex, ...content } = argument.Config;
			const index = argument.CAS ? modifyIndex : undefined;
			const wasApplied = await operator.setAutopilotConfiguration(content, index, toWriteOptions(argument));
			// Like Consul, reply true only to a successful check-and-set (CAS).
			return argument.CAS && wasApplied;
		}),
		bindHandler(methods.autopilotState, async (argument, call) =>
			stateToWire(await operator.autopilotHealth(toReadOptions(argument, call))),
		),
		servedRead(
			methods.usage,
			(_argument, options) => operator.usage(options),
			(value) => ({ Usage: { [datacenter]: usageToWire(value) } }),
		),
		bindHandler(methods.serverHealth, async (argument, call) =>
			healthToWire(await operator.autopilotHealth(toReadOptions(argument, call))),
		),
	];
}

function healthToWire({ healthy, failureTolerance, servers, lostServers }: AutopilotHealth): WireHealth {
	return {
		LostServers:
			lostServers?.map((lost) => ({
				ID: lost.id,
				Name: lost.name,
				Address: lost.address,
				FailedMs: lost.failedMs ?? 0,
				RemovedMs: lost.removedMs,
				Services: lost.services,
				Instances: lost.instanceCount,
			})) ?? null,
		Healthy: healthy,
		FailureTolerance: failureTolerance,
		Servers: servers.map((server) => ({
			ID: server.id,
			Name: server.node,
			Address: server.address,
			SerfStatus: Math.max(0, serfStatuses.indexOf(server.serfStatus)),
			Version: server.version,
			Leader: server.leader,
			LastContact: Math.round(server.lastContactMs * nanosecondsPerMs),
			LastTerm: server.lastTerm,
			LastIndex: server.lastIndex,
			Healthy: server.healthy,
			Voter: server.voter,
			StableSince: encodeTimeMs(server.stableSinceMs),
		})),
	};
}

function stateToWire({ healthy, failureTolerance, servers }: AutopilotHealth): WireState {
	return {
		Healthy: healthy,
		FailureTolerance: failureTolerance,
		Leader: servers.find(({ leader }) => leader)?.id ?? "",
		Voters: servers.filter(({ voter }) => voter).map(({ id }) => id),
		Servers: Object.fromEntries(
			servers.map((server) => [
				server.id,
				{
					Server: {
						ID: server.id,
						Name: server.node,
						Address: server.address,
						NodeStatus: server.serfStatus,
						Version: server.version,
						Meta: {},
						RaftVersion: Number(raftProtocolVersion),
						IsLeader: server.leader,
						NodeType: server.voter ? "voter" : "read-replica",
					},
					State: formatRaftRole(server),
					Stats: {
						LastContact: Math.round(server.lastContactMs * nanosecondsPerMs),
						LastTerm: server.lastTerm,
						LastIndex: server.lastIndex,
					},
					Health: { Healthy: server.healthy, StableSince: encodeTimeMs(server.stableSinceMs) },
				},
			]),
		),
	};
}

function formatRaftRole({ leader, voter }: { readonly leader: boolean; readonly voter: boolean }): string {
	if (leader) return "leader";
	return voter ? "voter" : "non-voter";
}

type WireUsage = NonNullable<Infer<typeof usage>["Usage"]>[string];

function usageToWire(value: CatalogUsage): WireUsage {
	return {
		Services: value.services,
		ServiceInstances: value.instances,
		ConnectServiceInstances: value.meshInstances,
		BillableServiceInstances: value.ordinaryInstances,
		Nodes: value.nodes,
	};
}

function usageFromWire(value: WireUsage | undefined): CatalogUsage {
	return {
		services: value?.Services ?? 0,
		instances: value?.ServiceInstances ?? 0,
		meshInstances: value?.ConnectServiceInstances ?? {},
		ordinaryInstances: value?.BillableServiceInstances ?? 0,
		nodes: value?.Nodes ?? 0,
	};
}

function healthFromWire({ Healthy, FailureTolerance, Servers, LostServers }: WireHealth): AutopilotHealth {
	const lostServers = (LostServers ?? []).map((lost) => ({
		id: lost.ID,
		name: lost.Name,
		address: lost.Address,
		...(lost.FailedMs === 0 ? {} : { failedMs: lost.FailedMs }),
		removedMs: lost.RemovedMs,
		services: lost.Services ?? [],
		instanceCount: lost.Instances,
	}));

	return {
		...(lostServers.length === 0 ? {} : { lostServers }),
		healthy: Healthy,
		failureTolerance: FailureTolerance,
		servers: (Servers ?? []).map((server) => ({
			id: server.ID,
			node: server.Name,
			address: server.Address,
			serfStatus: serfStatuses[server.SerfStatus] ?? "none",
			version: server.Version,
			leader: server.Leader,
			lastContactMs: server.LastContact / nanosecondsPerMs,
			lastTerm: server.LastTerm,
			lastIndex: server.LastIndex,
			healthy: server.Healthy,
			voter: server.Voter,
			stableSinceMs: server.StableSince === null ? 0 : toMilliseconds(decodeTime(server.StableSince)),
		})),
	};
}

function toMilliseconds(nanoseconds: bigint | undefined): number {
	return Number((nanoseconds ?? 0n) / 1_000_000n);
}
