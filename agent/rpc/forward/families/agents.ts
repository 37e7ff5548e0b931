import { DiscoError } from "../../../../lib/errors.ts";
import {
	type AgentAction,
	type AgentsEndpoints,
	type Endpoints,
	formatActionCommand,
} from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { isUnknownMethod } from "../../wire/unknown-method.ts";
import { type Caller, sendWrite, toWriteOptions } from "../caller.ts";

/** Returns endpoints that relay actions, such as enabling maintenance mode, to other agents through the servers. */
export function agentsClient(caller: Caller): AgentsEndpoints {
	return {
		async act(node, action, options) {
			try {
				await sendWrite(caller, methods.agentAct, { Node: node, ...actionToWire(action) }, options);
			} catch (error) {
				if (!isUnknownMethod(error)) throw error;
				const text = `the servers run Consul or an older disco and cannot reach other agents; run this on node "${node}": ${formatActionCommand("disco", action)}`;
				throw new DiscoError("AGENT_FOREIGN", text, { cause: error });
			}
		},
		async take(node, options) {
			const { Actions } = await sendWrite(caller, methods.agentTake, { Node: node }, options);
			return (Actions ?? []).map(({ ID, ServiceName, ...fields }) => ({
				...actionFromWire(fields),
				id: ID,
				serviceName: ServiceName,
			}));
		},
		async report(node, { id, code, message }, options) {
			await sendWrite(caller, methods.agentReport, { Node: node, ID: id, Code: code, Message: message }, options);
		},
	};
}

/** Returns the RPC methods that receive the calls of `agentsClient` on a server. */
export function agentsServed({ agents }: Endpoints): ServedMethod[] {
	if (agents === undefined) return [];
	return [
		bindHandler(methods.agentAct, async (argument) => {
			await agents.act(argument.Node, actionFromWire(argument), toWriteOptions(argument));
			return {};
		}),
		bindHandler(methods.agentTake, async (argument) => {
			const actions = await agents.take(argument.Node, toWriteOptions(argument));
			return {
				Actions: actions.map((each) => ({ ID: each.id, ServiceName: each.serviceName, ...actionToWire(each) })),
			};
		}),
		bindHandler(methods.agentReport, async (argument) => {
			const { Node, ID: id, Code: code, Message: message } = argument;
			await agents.report(Node, { id, code, message }, toWriteOptions(argument));
			return {};
		}),
	];
}

interface ActionFields {
	readonly Kind: string;
	readonly ServiceID: string;
	readonly Enable: boolean;
	readonly Reason: string;
	readonly Weight: number;
}

function actionToWire({ kind, serviceId, enable, reason, weight = 0 }: AgentAction): ActionFields {
	return { Kind: kind, ServiceID: serviceId, Enable: enable, Reason: reason, Weight: weight };
}

function actionFromWire({ Kind, ServiceID, Enable, Reason, Weight }: ActionFields): AgentAction {
	if (Kind === "weight") return { kind: Kind, serviceId: ServiceID, enable: false, reason: "", weight: Weight };
	if (Kind !== "maintenance" && Kind !== "deregister")
		throw new DiscoError(
			"ACTION_UNKNOWN",
			`unknown action "${Kind}"; update this agent to the same version as the other agents`,
		);
	return { kind: Kind, serviceId: ServiceID, enable: Enable, reason: Reason };
}
