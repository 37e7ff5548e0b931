import { DiscoError } from "../../../../lib/errors.ts";
import { anything, decodeBody, objectOf, text } from "../../../../lib/json/index.ts";
import type { CheckStatus } from "../../../../protocol/api/index.ts";
import { assertScriptsAllowed, buildStandaloneCheck, checkFields, parseStatus } from "../../../registration/index.ts";
import { authorize } from "../../handler/authorize.ts";
import { jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { empty, plainText, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Operation, Route } from "../../handler/route.ts";
import { registrationRules } from "./registration-rules.ts";

const updateBody = objectOf({ Status: text, Output: text, Namespace: anything, Partition: anything });

/** `/v1/agent/check/...` registers this agent's checks, and updates the status of its TTL checks. */
export const agentCheckRoutes: readonly Route[] = [
	{
		path: "/v1/agent/check/register",
		about: { PUT: { summary: "Register a check" } },
		methods: { PUT: { permission: "filtered", handle: register, body: checkFields } },
	},
	{
		path: "/v1/agent/check/deregister/",
		about: { PUT: { summary: "Deregister a check", item: "check_id" } },
		methods: { PUT: { permission: "filtered", handle: deregister } },
	},
	{
		path: "/v1/agent/check/pass/",
		about: { PUT: { summary: "Set a TTL check to passing", item: "check_id", query: ["note"] } },
		methods: { PUT: setStatusOperation("passing") },
	},
	{
		path: "/v1/agent/check/warn/",
		about: { PUT: { summary: "Set a TTL check to warning", item: "check_id", query: ["note"] } },
		methods: { PUT: setStatusOperation("warning") },
	},
	{
		path: "/v1/agent/check/fail/",
		about: { PUT: { summary: "Set a TTL check to critical", item: "check_id", query: ["note"] } },
		methods: { PUT: setStatusOperation("critical") },
	},
	{
		path: "/v1/agent/check/update/",
		about: { PUT: { summary: "Set the status and output of a TTL check", item: "check_id" } },
		methods: { PUT: { permission: "filtered", handle: update, body: updateBody } },
	},
];

async function register(request: ApiRequest, context: Context): Promise<Reply> {
	const fields = decodeBody(jsonBody(request), checkFields);
	const name = fields.Name ?? "";
	if (name === "") throw badRequest('Missing check name; specify "Name"');
	if (fields.Status !== undefined && fields.Status !== "" && parseStatus(fields.Status) === undefined) {
		throw badRequest(`Bad check status ${JSON.stringify(fields.Status)}; expected passing, warning or critical`);
	}

	const rules = registrationRules(request, context.config);
	const plan = buildStandaloneCheck(fields, rules);
	const { serviceId } = plan.content;
	const service = context.local.services().get(serviceId)?.content;
	if (serviceId !== "" && service === undefined) {
		throw new DiscoError("CHECK_SERVICE_UNKNOWN", `ServiceID ${JSON.stringify(serviceId)} does not exist`);
	}

	assertScriptsAllowed(plan, rules);
	authorizeWrite(request, context, service?.service ?? "");

	// A check with the same ID is replaced, which requires permission for that check too.
	const replaced = context.local.checks().get(plan.content.checkId);
	if (replaced !== undefined) authorizeWrite(request, context, replaced.registered.content.serviceName);

	await context.local.registerCheck(plan, { token: fields.Token || request.explicitToken });
	return empty();
}

/** Requires permission to write the check's service, or the node if the check does not belong to a service. */
function authorizeWrite(request: ApiRequest, { config }: Context, serviceName: string): void {
	if (serviceName === "") authorize(request, { resource: "node", access: "write" }, config.nodeName);
	else authorize(request, { resource: "service", access: "write" }, serviceName);
}

async function deregister(request: ApiRequest, context: Context): Promise<Reply> {
	const check = context.local.checks().get(request.item);
	if (check === undefined) return unknownCheck(request.item);

	authorizeWrite(request, context, check.registered.content.serviceName);
	await context.local.deregisterCheck(request.item);
	return empty();
}

function setStatusOperation(status: CheckStatus): Operation {
	return {
		permission: "filtered",
		handle: (request, context) => setStatus(request, context, status, request.query.first("note") ?? ""),
	};
}

async function update(request: ApiRequest, context: Context): Promise<Reply> {
	const fields = decodeBody(jsonBody(request), updateBody);
	const status = parseStatus(fields.Status ?? "");
	if (status === undefined) {
		throw badRequest(`Invalid check status: '${fields.Status ?? ""}'; expected passing, warning or critical`);
	}
	return setStatus(request, context, status, fields.Output ?? "");
}

async function setStatus(request: ApiRequest, context: Context, status: CheckStatus, output: string): Promise<Reply> {
	const check = context.local.checks().get(request.item);
	if (check === undefined) return unknownCheck(request.item);

	authorizeWrite(request, context, check.registered.content.serviceName);
	await context.local.updateTtlCheck(request.item, status, output);
	return empty();
}

function unknownCheck(id: string): Reply {
	return plainText(
		404,
		`Unknown check ID ${JSON.stringify(id)}. Ensure that the check ID is passed, not the check name.`,
	);
}
