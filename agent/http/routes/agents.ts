import { DiscoError } from "../../../lib/errors.ts";
import { parseWeight, weightMax } from "../../../protocol/catalog/service-meta.ts";
import type { AgentAction } from "../../endpoints/index.ts";
import { badRequest } from "../handler/failures.ts";
import { parseEnableParam } from "../handler/parameters.ts";
import { writeOptions } from "../handler/read-options.ts";
import { empty, type Reply } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { drainReason } from "./drain-reason.ts";
import { requireFamily } from "./families.ts";

/**
 * `/v1/disco/agents/NODE/ACTION` (disco only) makes the agent on another node act as if its `/v1/agent/ACTION` endpoint
 * had been called. The actions are `maintenance`, `service/maintenance/ID`, `service/drain/ID` and
 * `service/deregister/ID`. `service/weight/ID` exists only here.
 */
export const agentsRoutes: readonly Route[] = [
	{
		path: "/v1/disco/agents/",
		about: {
			PUT: {
				summary:
					"Run an action on a node's agent: maintenance, service/maintenance/ID, service/drain/ID, service/weight/ID or service/deregister/ID",
				item: "node_and_action",
				query: ["dc", "enable", "reason", "for", "weight"],
			},
		},
		methods: { PUT: { permission: "guarded", calls: ["agents.act"], handle: runAction } },
	},
];

async function runAction(request: ApiRequest, context: Context): Promise<Reply> {
	const { node, action } = parseAction(request, context);
	await requireFamily(context.endpoints, "agents").act(node, action, writeOptions(request));
	return empty();
}

function parseAction(request: ApiRequest, context: Context): { readonly node: string; readonly action: AgentAction } {
	const [, node = "", path = ""] = /^([^/]*)\/(.*)$/s.exec(request.item) ?? [];
	if (node === "") throw badRequest("Missing node name");

	const maintenanceAction = (serviceId: string): AgentAction => {
		const enable = parseEnableParam(request);
		return { kind: "maintenance", serviceId, enable, reason: request.query.first("reason") ?? "" };
	};
	// An empty service ID selects maintenance mode for the whole node.
	if (path === "maintenance") return { node, action: maintenanceAction("") };

	const [, kind = "", serviceId = ""] = /^service\/(maintenance|drain|weight|deregister)\/(.*)$/s.exec(path) ?? [];
	if (kind === "")
		throw new DiscoError(
			"HTTP_NOT_FOUND",
			`unsupported remote agent action ${JSON.stringify(path)}; use maintenance, service/maintenance/ID, service/drain/ID, service/weight/ID or service/deregister/ID`,
		);
	if (serviceId === "") throw badRequest("Missing service ID");

	if (kind === "maintenance") return { node, action: maintenanceAction(serviceId) };
	if (kind === "deregister") return { node, action: { kind, serviceId, enable: false, reason: "" } };
	if (kind === "weight") {
		const weight = parseWeight(request.query.first("weight"));
		if (weight === undefined) throw badRequest(`Invalid value for ?weight; expected a number from 1 to ${weightMax}`);
		return { node, action: { kind, serviceId, enable: false, reason: "", weight } };
	}
	// Draining is maintenance mode with a reason that contains the deadline.
	return { node, action: { kind: "maintenance", serviceId, enable: true, reason: drainReason(request, context) } };
}
