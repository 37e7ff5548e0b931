import type { Clock, Random } from "../../lib/env/index.ts";
import { uuid } from "../../lib/env/index.ts";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import {
	type AgentAction,
	type AgentsEndpoints,
	createWriteOrigin,
	formatActionCommand,
	type PendingAction,
	type Server,
	type WriteOptions,
} from "../endpoints/index.ts";
import { maintenanceContent, maintenanceId } from "../registration/index.ts";
import type { ServiceRecord, WriteOrigin } from "../state/index.ts";

/** The other agents, as this server knows them through gossip. */
export interface AgentPool {
	/** Returns the agent of a node, or undefined if the node has none in this datacenter. */
	find(node: string): KnownAgent | undefined;
	/** Notifies the agent that it has actions to fetch. The notification may get lost. */
	notify(name: string): void;
}

export interface KnownAgent {
	readonly name: string;
	readonly isAlive: boolean;
	/** False for Consul agents, which do not accept actions from other agents. */
	readonly isDisco: boolean;
}

/** The maximum number of actions that may be waiting for their agents. */
const waitingMax = 1_000;
/** An action fails if its agent has not reported a result within this time. */
const actionTimeoutMs = 15_000;
/** The agent is notified again at this interval until it fetches the action. */
const notifyIntervalMs = 2_000;

interface WaitingAction {
	readonly node: string;
	readonly action: PendingAction;
	// Whether the agent has fetched the action.
	isFetched: boolean;
	readonly end: (error?: DiscoError) => void;
}

/**
 * Relays actions (deregistering a service, or changing its weight or maintenance) to other agents. The leader keeps an
 * action in memory until the agent reports the result. Gossip only notifies the agent, which then fetches the action
 * with its own token, so a forged notification has no effect. If a node has no live agent, the action is applied to the
 * catalog instead.
 */
export function agentsEndpoints(
	server: Server,
	deps: { readonly clock: Clock; readonly random: Random; readonly pool: AgentPool | undefined },
): AgentsEndpoints {
	const { clock, random, pool } = deps;
	const waiting = new Map<string, WaitingAction>();

	function sendToAgent(agent: KnownAgent, action: PendingAction): Promise<void> {
		return new Promise((resolve, reject) => {
			const { id } = action;
			const timeout = clock.after(actionTimeoutMs, () => entry.end(timeoutError(agent.name, action, entry.isFetched)));
			const entry: WaitingAction = {
				node: agent.name.toLowerCase(),
				action,
				isFetched: false,
				end: (error) => {
					timeout.cancel();
					waiting.delete(id);
					if (error === undefined) resolve();
					else reject(error);
				},
			};

			waiting.set(id, entry);
			notifyUntilFetched(agent.name, id);
		});
	}

	function notifyUntilFetched(name: string, id: string): void {
		// Stop once the action has been fetched or has ended.
		if (waiting.get(id)?.isFetched !== false) return;
		pool?.notify(name);
		clock.after(notifyIntervalMs, () => notifyUntilFetched(name, id));
	}

	return {
		async act(node, action, options) {
			await server.admit(options);
			if (action.kind !== "maintenance" && action.serviceId === "")
				throw new DiscoError("SERVICE_UNKNOWN", "the service ID is missing");
			const service = action.serviceId === "" ? undefined : requireService(server, node, action.serviceId);

			const agent = pool?.find(node);
			if (agent?.isAlive !== true)
				return actInCatalog(
					server,
					{ node, service, agent, origin: createWriteOrigin(options, clock) },
					action,
					options,
				);

			requireDisco(agent, action);
			if (waiting.size >= waitingMax)
				throw new DiscoError(
					"ACTIONS_TOO_MANY",
					`${waitingMax} requests are already waiting for other agents; try again later`,
					{
						retryable: true,
					},
				);

			await sendToAgent(agent, { ...action, serviceName: service?.service ?? "", id: uuid(random) });
		},
		async take(node, options) {
			await server.admit(options);
			const name = node.toLowerCase();
			const taken = [...waiting.values()].filter((each) => each.node === name && !each.isFetched);
			for (const each of taken) each.isFetched = true;
			return taken.map(({ action }) => action);
		},
		async report(node, { id, code, message }, options) {
			await server.admit(options);
			const entry = waiting.get(id);
			if (entry?.node !== node.toLowerCase()) return;
			// The agent may run a newer release, whose codes are passed on as they are.
			entry.end(code === "" ? undefined : new DiscoError(code as ErrorCode, message));
		},
	};
}

function requireService({ store }: Server, node: string, id: string): ServiceRecord {
	const found = store.nodeServices(node).value?.services.find((service) => service.id === id);
	if (found !== undefined) return found;
	throw new DiscoError("SERVICE_UNKNOWN", `node "${node}" has no service with ID "${id}"; use the ID, not the name`);
}

function requireDisco({ name, isDisco }: KnownAgent, action: AgentAction): void {
	if (isDisco) return;
	if (action.kind === "weight")
		throw new DiscoError("AGENT_FOREIGN", `node "${name}" runs a Consul agent; register the service with new Weights`);
	throw new DiscoError(
		"AGENT_FOREIGN",
		`node "${name}" runs a Consul agent, which accepts this request only locally; run on that node: ${formatActionCommand("consul", action)}`,
	);
}

interface Target {
	readonly node: string;
	/** Undefined if the action applies to the node itself. */
	readonly service: ServiceRecord | undefined;
	/** Undefined if the node never had an agent, or if it was removed from the pool. */
	readonly agent: KnownAgent | undefined;
	readonly origin: WriteOrigin;
}

/**
 * Applies an action directly to the catalog. This is done only for nodes without a live agent, because a live agent
 * would undo the change at its next sync.
 */
async function actInCatalog(
	server: Server,
	{ node, service, agent, origin }: Target,
	{ kind, enable, reason }: AgentAction,
	options: WriteOptions,
): Promise<void> {
	const record = server.store.node(node).value;
	if (record === undefined) throw new DiscoError("AGENT_UNKNOWN", `no node is named "${node}"`);
	if (kind === "weight")
		throw new DiscoError("AGENT_GONE", `node "${node}" has no running agent; register the service with new Weights`);
	if (kind === "maintenance" && agent !== undefined)
		throw new DiscoError(
			"AGENT_GONE",
			`cannot change maintenance mode: the agent on node "${node}" has failed or left, so its services are already unavailable`,
		);

	if (kind === "maintenance" && enable) {
		const { createIndex: _, modifyIndex: __, ...content } = record;
		const checks = [maintenanceContent(service, reason)];
		const registration = { ...content, skipNodeUpdate: true, checks };
		await server.write(options, { kind: "register", registration, origin });
		return;
	}

	// What remains is to deregister a service, or to end maintenance mode by removing its check.
	const target = kind === "deregister" ? { serviceId: service?.id ?? "" } : { checkId: maintenanceId(service?.id) };
	await server.write(options, { kind: "deregister", deregistration: { node, ...target }, origin });
}

function timeoutError(node: string, action: AgentAction, isFetched: boolean): DiscoError {
	const seconds = actionTimeoutMs / 1_000;
	return new DiscoError(
		"AGENT_SILENT",
		isFetched
			? `the agent on node "${node}" did not finish the request within ${seconds} s; the request may still complete`
			: `the agent on node "${node}" did not respond within ${seconds} s; check that agent's log, or run on that node: ${formatActionCommand("disco", action)}`,
	);
}
