import { createHash } from "node:crypto";
import { inSlices } from "../../../../lib/async/in-slices.ts";
import { encodeJson } from "../../../../lib/json/index.ts";
import type { EndSignal } from "../../../endpoints/index.ts";
import type { LocalService } from "../../../local/index.ts";
import {
	parseServiceRegistration,
	parseServiceRegistrations,
	type ServiceRegistration,
	serviceBody,
	servicesBody,
} from "../../../registration/index.ts";
import { agentServiceJson } from "../../../structs/index.ts";
import { authorize } from "../../handler/authorize.ts";
import { jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { parseEnableParam } from "../../handler/parameters.ts";
import { parseWaitParam } from "../../handler/read-options.ts";
import { empty, json, plainText, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { drainReason } from "../drain-reason.ts";
import { registrationRules } from "./registration-rules.ts";

/** The registrator names a container's port with about 70 characters. */
const containerLengthMax = 256;

/** `/v1/agent/service/...` registers, reads and removes the services of this agent. */
export const agentServiceRoutes: readonly Route[] = [
	{
		path: "/v1/agent/service/register",
		about: { PUT: { summary: "Register a service", query: ["replace-existing-checks", "container"] } },
		methods: { PUT: { permission: "filtered", handle: register, body: serviceBody } },
	},
	{
		path: "/v1/agent/service/deregister/",
		about: { PUT: { summary: "Deregister a service", item: "service_id" } },
		methods: {
			PUT: { permission: { resource: "service", access: "write", of: lookUpServiceName }, handle: deregister },
		},
	},
	{
		path: "/v1/agent/service/maintenance/",
		about: {
			PUT: {
				summary: "Enable or disable maintenance mode for a service",
				item: "service_id",
				query: ["enable", "reason"],
			},
		},
		methods: { PUT: { permission: "filtered", handle: setMaintenance } },
	},
	{
		path: "/v1/agent/services/register",
		about: { PUT: { summary: "Register several services atomically", query: ["replace-existing-checks"] } },
		methods: { PUT: { permission: "filtered", handle: registerAll, body: servicesBody } },
	},
	{
		path: "/v1/agent/service/drain/",
		about: {
			PUT: {
				summary:
					"Drain an instance: queries for passing instances no longer return it, and its open connections can finish",
				item: "service_id",
				query: ["for"],
			},
		},
		methods: { PUT: { permission: "filtered", handle: drain } },
	},
	{
		path: "/v1/disco/standby/",
		about: {
			PUT: {
				summary: "For 15 seconds, register the new containers of a service in maintenance, as disco deploy needs",
				item: "service",
				query: ["enable", "containers", "except"],
			},
		},
		methods: { PUT: { permission: "filtered", handle: setStandby } },
	},
	{
		path: "/v1/agent/service/",
		about: { GET: { summary: "Read one of the agent's services", item: "service_id", query: ["hash", "wait"] } },
		methods: {
			GET: { permission: { resource: "service", access: "read", of: lookUpServiceName }, handle: readService },
		},
	},
];

/** Returns the name of the service with the requested ID, because ACL rules refer to names. */
function lookUpServiceName(request: ApiRequest, { local }: Context): string | undefined {
	return local.services().get(request.item)?.content.service;
}

async function register(request: ApiRequest, context: Context): Promise<Reply> {
	const registration = parseServiceRegistration(jsonBody(request), registrationRules(request, context.config));
	authorizeRegistration(request, context, registration);
	await registerOne(request, context, registration);
	return empty();
}

async function setStandby(request: ApiRequest, { local }: Context): Promise<Reply> {
	const { item: Service, query } = request;
	const Name = query.first("containers") ?? "";
	if (Service === "" || Name === "") throw badRequest("Missing service name or ?containers");

	authorize(request, { resource: "service", access: "write" }, Service);
	await local.setStandby({ Service, Name, Except: query.all("except") }, parseEnableParam(request));
	return empty();
}

/** Registers all of the services or none of them. Every service is parsed and authorized before any is registered. */
async function registerAll(request: ApiRequest, context: Context): Promise<Reply> {
	const registrations = await inSlices(
		parseServiceRegistrations(jsonBody(request), registrationRules(request, context.config)),
		context.clock,
	);
	for (const each of registrations) authorizeRegistration(request, context, each);
	await Promise.all(registrations.map((each) => registerOne(request, context, each)));
	return empty();
}

/** Requires write permission for the new service, and for the existing service that it would replace. */
function authorizeRegistration(request: ApiRequest, { local }: Context, { service }: ServiceRegistration): void {
	authorize(request, { resource: "service", access: "write" }, service.service);
	const existing = local.services().get(service.id || service.service);
	if (existing !== undefined) authorize(request, { resource: "service", access: "write" }, existing.content.service);
}

function registerOne(
	request: ApiRequest,
	{ local }: Context,
	{ service, checks, token }: ServiceRegistration,
): Promise<void> {
	return local.registerService(service, checks, {
		token: token || request.explicitToken,
		// As observed in Consul, this parameter takes effect only if it has no value or is `true`.
		replaceExistingChecks: ["", "true"].includes(request.query.first("replace-existing-checks") ?? "false"),
		container: request.query.first("container")?.slice(0, containerLengthMax) || undefined,
	});
}

/**
 * Drains an instance by enabling maintenance mode, with the drain deadline in the notes. Queries for passing instances
 * no longer return the instance, and a proxy that reads the notes lets open connections finish. Draining stops when the
 * instance is deregistered or maintenance mode is disabled.
 */
async function drain(request: ApiRequest, context: Context): Promise<Reply> {
	if (request.item === "") throw badRequest("Missing service ID");
	const { local } = context;
	const reason = drainReason(request, context);

	const service = local.services().get(request.item);
	if (service === undefined) return unknownService(request.item);
	authorize(request, { resource: "service", access: "write" }, service.content.service);

	await local.serviceMaintenance(request.item, true, reason, request.explicitToken);
	return empty();
}

async function deregister(request: ApiRequest, { local }: Context): Promise<Reply> {
	if (!local.services().has(request.item)) return unknownService(request.item);
	await local.deregisterService(request.item);
	return empty();
}

async function setMaintenance(request: ApiRequest, { local }: Context): Promise<Reply> {
	if (request.item === "") throw badRequest("Missing service ID");
	const enable = parseEnableParam(request);

	const service = local.services().get(request.item);
	if (service === undefined) return unknownService(request.item);
	authorize(request, { resource: "service", access: "write" }, service.content.service);

	await local.serviceMaintenance(request.item, enable, request.query.first("reason") ?? "", request.explicitToken);
	return empty();
}

/**
 * Returns the 404 response with Consul's text, whose hint helps because users often pass the name instead of the ID.
 */
function unknownService(id: string): Reply {
	return plainText(
		404,
		`Unknown service ID ${JSON.stringify(id)}. Ensure that the service ID is passed, not the service name.`,
	);
}

/** Returns a service. With `?hash`, blocks until the content hash differs from the given one, for at most `?wait`. */
async function readService(request: ApiRequest, context: Context): Promise<Reply> {
	const knownHash = request.query.first("hash") ?? "";
	const deadlineMs = context.clock.monotonicMs() + parseWaitParam(request);

	for (;;) {
		const service = context.local.services().get(request.item);
		if (service === undefined) return plainText(404, `unknown service ID: ${request.item}`);

		const hash = contentHash(service, context.config.datacenter);
		const remainingMs = deadlineMs - context.clock.monotonicMs();
		if (knownHash === "" || hash !== knownHash || remainingMs <= 0 || request.signal().aborted) {
			return json(
				agentServiceJson.shape({ content: service.content, datacenter: context.config.datacenter, contentHash: hash }),
				{ "X-Consul-Contenthash": hash },
			);
		}

		await waitForLocalChange(context, remainingMs, request.signal());
		await request.reauthorize();
	}
}

/** Resolves when a registration on this agent changes, the time runs out, or the request is aborted. */
function waitForLocalChange({ local, clock }: Context, remainingMs: number, signal: EndSignal): Promise<void> {
	return new Promise((resolve) => {
		const done = () => {
			stopListening();
			timer.cancel();
			signal.removeEventListener("abort", done);
			resolve();
		};

		const stopListening = local.onChange(done);
		const timer = clock.after(remainingMs, done);
		signal.addEventListener("abort", done, { once: true });
	});
}

/**
 * Returns a hash of the service's definition. Local services have no index, so blocking queries use this hash instead.
 */
function contentHash(service: LocalService, datacenter: string): string {
	return createHash("sha256")
		.update(encodeJson(agentServiceJson.shape({ content: service.content, datacenter })))
		.digest("hex")
		.slice(0, 16);
}
