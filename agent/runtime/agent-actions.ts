import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { AgentPool } from "../datacenter/index.ts";
import type { AgentsEndpoints, PendingAction } from "../endpoints/index.ts";
import type { LanPool } from "../gossip/pool/index.ts";
import type { AgentTokens, LocalAgent } from "../local/index.ts";

// An action is a request to an agent, such as enabling maintenance mode or deregistering a service, that was made at
// another agent. The leader queues it and notifies the target by gossip. The target then fetches the action, performs
// it and reports the outcome.

/** The minimum pause between two requests for actions, however often the agent is notified. */
const pauseMs = 200;

/**
 * Lets the leader find and notify the agents in the gossip pool. `onOwnActions` is called when there are actions for
 * this agent.
 */
export function agentPool(deps: {
	readonly node: string;
	/** Returns the gossip pool, or undefined while it is not open. */
	readonly pool: () => LanPool | undefined;
	readonly onOwnActions: () => void;
}): AgentPool {
	const { node, pool, onOwnActions } = deps;
	return {
		find(nodeName) {
			const lowerCaseName = nodeName.toLowerCase();
			if (lowerCaseName === node.toLowerCase()) return { name: node, isAlive: true, isDisco: true };

			const member = pool()
				?.members()
				.find(({ name }) => name.toLowerCase() === lowerCaseName);
			if (member === undefined) return undefined;
			const { name, status, tags } = member;
			return { name, isAlive: status === "alive", isDisco: tags["build"]?.endsWith(":disco") === true };
		},
		notify(name) {
			if (name === node) onOwnActions();
			else pool()?.notifyOfActions(name);
		},
	};
}

export interface ActionDependencies {
	readonly local: LocalAgent;
	/** Returns undefined while no server is known. */
	readonly agents: () => AgentsEndpoints | undefined;
	readonly tokens: AgentTokens;
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Returns a function that fetches the actions for this agent, performs them and reports their outcomes. Call it after
 * each notification. Forged or duplicate notifications do no harm, because the actions themselves always come from the
 * servers.
 */
export function createActionRunner(deps: ActionDependencies): () => void {
	const { clock, logger } = deps;
	let isBusy = false;
	let shouldRunAgain = false;

	async function run(): Promise<void> {
		isBusy = true;
		shouldRunAgain = false;
		try {
			await fetchAndPerform(deps);
		} catch (error) {
			const isDenied = errorCode(error) === "PERMISSION_DENIED";
			const advice = isDenied ? "; the agent's token needs node:write for this node" : "";
			logger.warn(`failed to fetch actions from the servers${advice}`, { error: errorMessage(error) });
		}

		clock.after(pauseMs, () => {
			isBusy = false;
			if (shouldRunAgain) void run();
		});
	}

	return () => {
		if (isBusy) shouldRunAgain = true;
		else void run();
	};
}

async function fetchAndPerform(deps: ActionDependencies): Promise<void> {
	const { local, tokens, logger } = deps;
	const agents = deps.agents();
	if (agents === undefined) return;

	const options = { datacenter: "", token: tokens.forAgent() };
	const actions = await agents.take(local.nodeName, options);

	await Promise.all(
		actions.map(async (action) => {
			const outcome = await tryAction(action, deps);
			const { kind, serviceId: service, enable } = action;
			logger.info("performed an action requested by another agent", { kind, service, enable, ...outcome });
			await agents.report(local.nodeName, { id: action.id, ...outcome }, options);
		}),
	);
}

async function tryAction(action: PendingAction, deps: ActionDependencies) {
	try {
		await performAction(action, deps);
		return { code: "", message: "" };
	} catch (error) {
		return { code: errorCode(error) ?? "ACTION_FAILED", message: errorMessage(error) };
	}
}

async function performAction(action: PendingAction, { local, tokens }: ActionDependencies): Promise<void> {
	const { kind, serviceId, serviceName, enable, reason } = action;
	// An action without a service applies to the node.
	if (serviceId === "") {
		if (kind !== "maintenance") throw new DiscoError("ACTION_UNKNOWN", `the action "${kind}" needs a service`);
		return local.nodeMaintenance(enable, reason, tokens.forAgent());
	}

	const service = local.services().get(serviceId);
	// The name must match too, because the servers authorized the action for the service name in the catalog, and the ID
	// may belong to a different service here.
	if (service === undefined || service.content.service !== serviceName)
		throw new DiscoError(
			"SERVICE_UNKNOWN",
			`the agent on node "${local.nodeName}" has no service "${serviceName}" with ID "${serviceId}"`,
		);

	if (kind === "deregister") return local.deregisterService(serviceId);
	if (kind === "weight") return local.setWeight(serviceId, action.weight || 1);
	// The maintenance check is written to the catalog with the same token as its service.
	const token = service.token || (service.source === "file" ? tokens.forFileRegistrations() : "");
	return local.serviceMaintenance(serviceId, enable, reason, token);
}
