import { DiscoError } from "../../../../lib/errors.ts";
import { compareUtf8, type Encodable, encodeJson } from "../../../../lib/json/index.ts";
import { apiVersion, version as programVersion } from "../../../../lib/version.ts";
import { memberStatus } from "../../../../protocol/api/index.ts";
import type { AgentMemberRecord, LocalAgent, LocalCheck, LocalService } from "../../../local/index.ts";
import { agentServiceJson, checkJson, mapJson, newRecord } from "../../../structs/index.ts";
import { authorize } from "../../handler/authorize.ts";
import { badRequest } from "../../handler/failures.ts";
import { applyFilter, compileFilterParam, compileFilterParamLazily } from "../../handler/filtering.ts";
import type { HttpServerOptions } from "../../handler/options.ts";
import { parseEnableParam } from "../../handler/parameters.ts";
import { empty, json, jsonMembers, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { filterReadable } from "./readable-entries.ts";

const agentNodeName = (_request: ApiRequest, { config }: Context) => config.nodeName;

/**
 * The permission to read this agent's status, which `disco status` needs. The token that `disco cluster join` stored
 * for the CLI on this machine is exempt: `of` returns undefined for it.
 */
export const agentReadPermission = {
	resource: "agent",
	access: "read",
	of: ({ explicitToken }: ApiRequest, { config }: Context) =>
		config.isMachineToken?.(explicitToken) === true ? undefined : config.nodeName,
} as const;

/**
 * The `/v1/agent/...` endpoints that describe or control the agent itself. They are never forwarded, and their
 * responses have no index.
 */
export const agentRoutes: readonly Route[] = [
	{
		path: "/v1/agent/self",
		about: { GET: { summary: "Read the agent's configuration, statistics and member entry" } },
		methods: {
			GET: {
				permission: agentReadPermission,
				handle: (_request, context) => json(context.self() as Encodable),
			},
		},
	},
	{
		path: "/v1/agent/members",
		about: { GET: { summary: "List the members of the agent's pool", query: ["wan", "segment", "filter"] } },
		methods: { GET: { permission: "filtered", handle: listMembers } },
	},
	{
		path: "/v1/agent/services",
		about: { GET: { summary: "List the agent's services, keyed by ID", query: ["filter"] } },
		methods: { GET: { permission: "filtered", handle: listServices } },
	},
	{
		path: "/v1/agent/checks",
		about: { GET: { summary: "List the agent's checks, keyed by ID", query: ["filter"] } },
		methods: { GET: { permission: "filtered", handle: listChecks } },
	},
	{
		path: "/v1/agent/maintenance",
		about: { PUT: { summary: "Enable or disable maintenance mode for the node", query: ["enable", "reason"] } },
		methods: { PUT: { permission: "filtered", handle: setMaintenance } },
	},
	{
		path: "/v1/agent/reload",
		about: { PUT: { summary: "Reload the configuration" } },
		methods: {
			PUT: {
				permission: { resource: "agent", access: "write", of: agentNodeName },
				handle: async (_request, context) => {
					await context.reload();
					return empty();
				},
			},
		},
	},
];

/** `/v1/agent/version`, which newer Consul versions provide. It reports the same version as `/v1/agent/self`. */
export const agentVersionRoute: Route = {
	path: "/v1/agent/version",
	about: { GET: { summary: "Read the agent's version" } },
	methods: { GET: { permission: "open", handle: readVersion } },
};

function readVersion(): Reply {
	return json({
		SHA: `disco-${programVersion}`,
		BuildDate: "1970-01-01T00:00:01Z",
		HumanVersion: apiVersion,
		FIPS: "",
	});
}

/**
 * `/v1/agent/leave` responds once the other members know that this agent has left. The agent exits shortly afterwards.
 */
export function agentLeaveRoute(leave: HttpServerOptions["leave"]): Route {
	return {
		path: "/v1/agent/leave",
		about: { PUT: { summary: "Leave the cluster and stop the agent" } },
		methods: {
			PUT: {
				permission: { resource: "agent", access: "write", of: agentNodeName },
				handle: async () => {
					await leave();
					return empty();
				},
			},
		},
	};
}

async function listMembers(request: ApiRequest, { local, config, pool }: Context): Promise<Reply> {
	const isWan = request.query.has("wan") && request.query.first("wan") !== "";
	const segment = request.query.first("segment") ?? "";
	if (isWan && segment !== "") throw badRequest("Cannot provide a segment with wan=true");
	if (segment !== "" && segment !== "_all") {
		throw new DiscoError("SEGMENTS_UNSUPPORTED", "Network segments are not supported");
	}

	// Only servers are in the WAN pool. The first member is this agent, and servers have the role `consul`.
	if (isWan && local.members()[0]?.tags["role"] !== "consul") return json(null);
	const members = isWan ? (pool?.wan?.members() ?? deriveWanMembers(local, config.datacenter)) : local.members();

	const matching = await applyFilter(compileFilterParam(request, "member"), members, memberJson);
	const { entries, headers } = filterReadable(request, matching, ({ name }) => ({ resource: "node", name }));
	return json(entries.map(memberJson), headers);
}

/**
 * Returns this datacenter's servers as the WAN pool would list them, with their WAN ports. It is the fallback for a
 * server that has no WAN pool.
 */
function deriveWanMembers(local: LocalAgent, datacenter: string): AgentMemberRecord[] {
	return local.members().flatMap((member) => {
		const port = member.tags["wan_join_port"];
		return port === undefined ? [] : [{ ...member, name: `${member.name}.${datacenter}`, port: Number(port) }];
	});
}

function memberJson(member: AgentMemberRecord): Encodable {
	const [ProtocolMin = 1, ProtocolMax = 5, ProtocolCur = 2, DelegateMin = 2, DelegateMax = 5, DelegateCur = 4] =
		member.versions ?? [];
	return {
		Name: member.name,
		Addr: member.address,
		Port: member.port,
		Tags: mapJson(member.tags),
		Status: memberStatus[member.status],
		ProtocolMin,
		ProtocolMax,
		ProtocolCur,
		DelegateMin,
		DelegateMax,
		DelegateCur,
	};
}

async function listServices(request: ApiRequest, { local, config }: Context): Promise<Reply> {
	const filter = compileFilterParam(request, "agent-service");
	const all = [...local.services()].sort(([a], [b]) => compareUtf8(a, b));
	const shape = ([, service]: readonly [string, LocalService]) =>
		agentServiceJson.shape({ content: service.content, datacenter: config.datacenter });

	const matching = await applyFilter(filter, all, shape);
	const { entries, headers } = filterReadable(request, matching, ([, { content }]) => ({
		resource: "service",
		name: content.service,
	}));
	return objectReply(entries, shape, headers);
}

async function listChecks(request: ApiRequest, { local, config }: Context): Promise<Reply> {
	const filter = compileFilterParamLazily(request, "check");
	const all = [...local.checks()].sort(([a], [b]) => compareUtf8(a, b));
	const shape = ([, { current }]: readonly [string, LocalCheck]) =>
		checkJson.shape(newRecord({ ...current, node: config.nodeName }));

	const matching = await applyFilter(filter, all, shape);
	const { entries, headers } = filterReadable(request, matching, ([, { current }]) =>
		current.serviceName === ""
			? { resource: "node", name: config.nodeName }
			: { resource: "service", name: current.serviceName },
	);
	return objectReply(entries, shape, headers);
}

/** Returns a JSON object that has one member for each entry, keyed by its ID. */
function objectReply<Value>(
	entries: readonly (readonly [string, Value])[],
	shape: (entry: readonly [string, Value]) => Encodable,
	headers: Readonly<Record<string, string>>,
): Reply {
	const encode = (entry: readonly [string, Value], pretty: boolean) =>
		`${encodeJson(entry[0])}${pretty ? ": " : ":"}${encodeJson(shape(entry), pretty, 1)}`;
	return jsonMembers(entries, encode, { headers });
}

async function setMaintenance(request: ApiRequest, { local }: Context): Promise<Reply> {
	const enable = parseEnableParam(request);
	authorize(request, { resource: "node", access: "write" }, local.nodeName);
	await local.nodeMaintenance(enable, request.query.first("reason") ?? "", request.explicitToken);
	return empty();
}
