import { bool, list, string, struct, u16 } from "../../../lib/msgpack/index.ts";

// The RPC messages for actions (such as maintenance) that one agent requests from another. The leader queues
// the action, and the target agent fetches it and reports the outcome. These messages exist only in disco.

const action = { Kind: string, ServiceID: string, Enable: bool, Reason: string, Weight: u16 };

export const agentActionRequest = struct({ Datacenter: string, Node: string, ...action, Token: string });
export const takeActionsRequest = struct({ Datacenter: string, Node: string, Token: string });
export const pendingActions = struct({ Actions: list(struct({ ID: string, ServiceName: string, ...action })) });
/** The target agent's report about an action. `Code` is an error code, or empty if the action succeeded. */
export const actionOutcome = struct({
	Datacenter: string,
	Node: string,
	ID: string,
	Code: string,
	Message: string,
	Token: string,
});
