import { DiscoError } from "../../../../lib/errors.ts";
import type { Encodable } from "../../../../lib/json/index.ts";
import { isMaintenanceCheck } from "../../../../protocol/api/index.ts";
import type { LocalCheck, LocalService } from "../../../local/index.ts";
import { agentServiceJson, newRecord } from "../../../structs/index.ts";
import { authorize } from "../../handler/authorize.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { bareCheckJson } from "../../handler/shapes.ts";

/** `/v1/agent/health/service/...` reports the health of a local service through the status code, for load balancers. */
export const agentHealthRoutes: readonly Route[] = [
	{
		path: "/v1/agent/health/service/id/",
		about: {
			GET: {
				summary: "Read the health of an instance: 200 passing, 429 warning, 503 critical, 404 unknown",
				item: "service_id",
				query: ["format"],
			},
		},
		methods: { GET: { permission: "filtered", handle: readHealthById } },
	},
	{
		path: "/v1/agent/health/service/name/",
		about: {
			GET: {
				summary: "Read the health of the agent's instances of a service; the worst instance determines the status",
				item: "service",
				query: ["format"],
			},
		},
		methods: { GET: { permission: "filtered", handle: readHealthByName } },
	},
];

type AggregatedHealth = "passing" | "warning" | "critical" | "maintenance";

const httpStatusByHealth: Readonly<Record<AggregatedHealth, number>> = {
	passing: 200,
	warning: 429,
	critical: 503,
	maintenance: 503,
};
/** Ordered from best to worst. */
const severityOrder: readonly AggregatedHealth[] = ["passing", "warning", "critical", "maintenance"];

function readHealthById(request: ApiRequest, context: Context): Reply {
	if (request.item === "") throw new DiscoError("SERVICE_ID_MISSING", "Missing serviceID");
	const service = context.local.services().get(request.item);
	if (service === undefined) {
		const reason = `ServiceId ${request.item} not found`;
		return healthReply(request, 404, reason, reason, { AggregatedStatus: "critical", Service: null, Checks: null });
	}

	authorize(request, { resource: "service", access: "read" }, service.content.service);
	const checks = relevantChecks(service, context);
	const aggregated = aggregateHealth(checks);
	return healthReply(
		request,
		httpStatusByHealth[aggregated],
		aggregated,
		aggregated,
		entryJson(service, checks, context),
	);
}

function readHealthByName(request: ApiRequest, context: Context): Reply {
	if (request.item === "") throw new DiscoError("SERVICE_NAME_MISSING", "Missing service Name");
	authorize(request, { resource: "service", access: "read" }, request.item);

	const services = [...context.local.services().values()].filter(({ content }) => content.service === request.item);
	if (services.length === 0) {
		const reason = `ServiceName ${request.item} Not Found`;
		return healthReply(request, 404, reason, reason, []);
	}

	const entries = services.map((service) => ({ service, checks: relevantChecks(service, context) }));
	const worst = worstHealth(entries.map(({ checks }) => aggregateHealth(checks)));
	const body = entries.map(({ service, checks }) => entryJson(service, checks, context));
	return healthReply(request, httpStatusByHealth[worst], worst, worst, body);
}

/** Returns the checks of a service and those of the node, because a critical node affects all of its services. */
function relevantChecks(service: LocalService, { local }: Context): readonly LocalCheck[] {
	return [...local.checks().values()].filter(
		({ current }) => current.serviceId === "" || current.serviceId === service.content.id,
	);
}

function aggregateHealth(checks: readonly LocalCheck[]): AggregatedHealth {
	return worstHealth(
		checks.map(({ current }) => (isMaintenanceCheck(current.checkId) ? "maintenance" : current.status)),
	);
}

function worstHealth(all: readonly AggregatedHealth[]): AggregatedHealth {
	return all.reduce<AggregatedHealth>(
		(worst, each) => (severityOrder.indexOf(each) > severityOrder.indexOf(worst) ? each : worst),
		"passing",
	);
}

/**
 * Returns `text` or the JSON `body`, whichever format the client requested. In both cases, a header contains `reason`.
 */
function healthReply(request: ApiRequest, status: number, reason: string, text: string, body: Encodable): Reply {
	const headers = { "X-Consul-Reason": reason };
	const wantsText = request.query.first("format") === "text" || (request.headers.accept ?? "").includes("text/plain");
	if (!wantsText) return json(body, headers, status);
	return { status, headers, body: { kind: "bytes", bytes: new TextEncoder().encode(text), contentType: "text/plain" } };
}

function entryJson(service: LocalService, checks: readonly LocalCheck[], { config }: Context): Encodable {
	return {
		AggregatedStatus: aggregateHealth(checks),
		Service: agentServiceJson.shape({ content: service.content, datacenter: config.datacenter }),
		Checks: checks.map((check) => checkJson(check, config.nodeName)),
	};
}

/**
 * Returns a check in the format that only this endpoint uses: no type, null for missing tags, and a definition whose
 * fields are all empty.
 */
function checkJson({ current }: LocalCheck, node: string): Encodable {
	const content = { ...current, node, type: "", exposedPort: 0, definition: emptyDefinition };
	const { Interval: _interval, Timeout: _timeout, ...fields } = bareCheckJson(newRecord(content));
	return fields;
}

const emptyDefinition = {
	Interval: "0s",
	Timeout: "0s",
	DeregisterCriticalServiceAfter: "0s",
	HTTP: "",
	Header: null,
	Method: "",
	Body: "",
	TLSServerName: "",
	TLSSkipVerify: false,
	TCP: "",
	UDP: "",
	GRPC: "",
	OSService: "",
	GRPCUseTLS: false,
};
