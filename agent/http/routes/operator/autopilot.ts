import { formatDuration } from "../../../../lib/duration.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import type { LostServer, ServerHealth } from "../../../endpoints/index.ts";
import { autopilotInput, autopilotJson } from "../../../structs/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { parseUint64 } from "../../handler/parameters.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireFamily } from "../families.ts";

/** `/v1/operator/autopilot/...` reports the health of the servers and configures the removal of failed ones. */
export const operatorAutopilotRoutes: readonly Route[] = [
	{
		path: "/v1/operator/autopilot/configuration",
		about: {
			GET: { summary: "Read the autopilot configuration", query: ["modes"] },
			PUT: { summary: "Change the autopilot configuration", query: ["dc", "cas"] },
		},
		methods: {
			GET: { permission: "guarded", calls: ["operator.autopilotConfiguration"], handle: readConfiguration },
			PUT: {
				permission: "guarded",
				calls: ["operator.setAutopilotConfiguration"],
				handle: setConfiguration,
				body: autopilotInput,
			},
		},
	},
	{
		path: "/v1/operator/autopilot/health",
		about: { GET: { summary: "Read the health of the servers; returns 429 if any is unhealthy", query: ["modes"] } },
		methods: { GET: { permission: "guarded", calls: ["operator.autopilotHealth"], handle: readHealth } },
	},
	{
		path: "/v1/operator/autopilot/state",
		about: { GET: { summary: "Read the autopilot state", query: ["modes", "lost"] } },
		methods: { GET: { permission: "guarded", calls: ["operator.autopilotHealth"], handle: readState } },
	},
];

async function readConfiguration(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const { value } = await requireFamily(endpoints, "operator").autopilotConfiguration(readOptions(request));
	return json(autopilotJson.shape(value));
}

/** Replaces the configuration. Omitted fields are reset to zero instead of keeping their value. */
async function setConfiguration(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const content = decodeBodyWithPrefix("Error parsing autopilot config", jsonBody(request), autopilotInput);
	const index = parseCas(request);
	return json(
		await requireFamily(endpoints, "operator").setAutopilotConfiguration(content, index, writeOptions(request)),
	);
}

function parseCas({ query }: ApiRequest): number | undefined {
	if (!query.has("cas")) return undefined;
	try {
		return Number(parseUint64(query.first("cas") ?? "", "cas"));
	} catch (error) {
		throw badRequest(`Error parsing cas value: ${errorMessage(error)}`);
	}
}

/** Returns 429 if a server is unhealthy, so that a load balancer's health check does not have to parse JSON. */
async function readHealth(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const report = await requireFamily(endpoints, "operator").autopilotHealth(readOptions(request));

	const body = {
		Healthy: report.healthy,
		FailureTolerance: report.failureTolerance,
		Servers: report.servers.map((server) => ({
			ID: server.id,
			Name: server.node,
			Address: server.address,
			SerfStatus: server.serfStatus,
			Version: server.version,
			Leader: server.leader,
			LastContact: formatDuration(server.lastContactMs),
			LastTerm: server.lastTerm,
			LastIndex: server.lastIndex,
			Healthy: server.healthy,
			Voter: server.voter,
			StableSince: new Date(server.stableSinceMs).toISOString().replace(/\.\d+Z$/, "Z"),
		})),
	};

	return json(body, {}, report.healthy ? 200 : 429);
}

/** Returns the autopilot state. Gossip tags identify the read replicas, which never vote. */
async function readState(request: ApiRequest, { endpoints, local }: Context): Promise<Reply> {
	const report = await requireFamily(endpoints, "operator").autopilotHealth(readOptions(request));
	const leader = report.servers.find((server) => server.leader);

	const replicaIds = new Set(
		local
			.members()
			.filter(({ tags }) => tags["read_replica"] !== undefined)
			.map(({ tags }) => tags["id"]),
	);
	const replicas = report.servers.filter(({ id }) => replicaIds.has(id)).map(({ id }) => id);

	return json({
		Healthy: report.healthy,
		FailureTolerance: report.failureTolerance,
		OptimisticFailureTolerance: report.failureTolerance,
		Servers: new Map(report.servers.map((server) => [server.id, serverStateJson(server, replicaIds.has(server.id))])),
		Leader: leader?.id ?? "",
		Voters: report.servers.filter(({ voter }) => voter).map(({ id }) => id),
		...(replicas.length === 0 ? {} : { ReadReplicas: replicas }),
		...(request.query.has("lost") ? { LostServers: (report.lostServers ?? []).map(lostServerJson) } : {}),
	});
}

function lostServerJson({ id, name, address, removedMs, failedMs = removedMs, services, instanceCount }: LostServer) {
	const times = { Failed: new Date(failedMs).toISOString(), Removed: new Date(removedMs).toISOString() };
	return { ID: id, Name: name, Address: address, ...times, Services: services, Instances: instanceCount };
}

function serverStateJson(server: ServerHealth, isReplica: boolean) {
	return {
		ID: server.id,
		Name: server.node,
		Address: server.address,
		NodeStatus: server.serfStatus,
		Version: server.version,
		LastContact: formatDuration(server.lastContactMs),
		LastTerm: server.lastTerm,
		LastIndex: server.lastIndex,
		Healthy: server.healthy,
		StableSince: new Date(server.stableSinceMs).toISOString(),
		ReadReplica: isReplica,
		Status: server.leader ? "leader" : server.voter ? "voter" : "non-voter",
		Meta: new Map<string, string>(),
		NodeType: isReplica ? "read-replica" : "voter",
	} as const;
}
