import { inSlices } from "../../../../lib/async/in-slices.ts";
import type { Steps } from "../../../../lib/async/steps.ts";
import { bodyText, listOf, objectOf, text } from "../../../../lib/json/index.ts";
import {
	type AclEndpoints,
	type AclExpandedToken,
	type AclPolicyRecord,
	explainAtServer,
} from "../../../endpoints/index.ts";
import {
	anonymousToken,
	compileInSteps,
	type DefaultPolicy,
	explainNeeds,
	formatPermission,
	isNamedPermission,
	type NamedNeed,
	type Need,
	type Policy,
	parsePolicyInSteps,
	permissionNames,
} from "../../../security/policy/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { readOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { type DryRunResult, dryRunRequest, needsServer } from "./dry-run.ts";
import { aclNotFound, aclOperation } from "./family.ts";
import type { PermissionChecks } from "./recorder.ts";

const explainBody = objectOf({
	AccessorID: text,
	Method: text,
	Path: text,
	Body: text,
	Permissions: listOf(objectOf({ Permission: text, Name: text })),
});

type ExplainBody = ReturnType<typeof explainBody>;

/** Maximum number of hidden names in a response. */
const hiddenNamesMax = 20;

/**
 * `/v1/acl/explain` (disco only) reports which rules allow or deny a request. It can explain requests to any of
 * `routes`.
 */
export function aclExplainRoutes(routes: readonly Route[]): readonly Route[] {
	return [
		{
			path: "/v1/acl/explain",
			about: { POST: { summary: "Explain which rules allow or deny a request, without executing it" } },
			methods: { POST: aclOperation("expandedToken", (...args) => explain(routes, ...args), explainBody) },
		},
	];
}

/**
 * Explains either an HTTP request (`Method` and `Path`) or a list of `Permissions`, for the caller's token or the one
 * with `AccessorID`.
 */
async function explain(
	routes: readonly Route[],
	request: ApiRequest,
	context: Context,
	acl: AclEndpoints,
): Promise<Reply> {
	requireLocalDatacenter(request, context);

	const body = decodeBodyWithPrefix("Failed to decode request body", jsonBody(request), explainBody);
	const explainsHttpRequest = (body.Path ?? "") !== "";
	// `forwardToServer` is defined only on a client agent, which cannot dry-run requests that need the datacenter's
	// state.
	const forwardToServer = explainsHttpRequest ? explainAtServer(context.endpoints) : undefined;
	if (forwardToServer !== undefined && needsServer(toExplainedRequest(body), routes)) {
		const forwarded = { node: context.config.nodeName, token: request.token, body: bodyText(jsonBody(request)) };
		return json(JSON.parse(await forwardToServer(forwarded, request.signal({ endsByItself: true }))));
	}

	const accessorId = body.AccessorID || undefined;
	const { value: expanded } = await acl.expandedToken(accessorId, readOptions(request));
	if (expanded === undefined) throw aclNotFound();

	const policies = await inSlices(parsePolicies(expanded, context.config.datacenter), context.clock);
	// On a client agent, the request is one that the agent handles itself, so its default policy applies rather than the
	// servers'.
	const configuredPolicy = forwardToServer === undefined ? expanded.defaultPolicy : context.config.defaultAclPolicy;
	const defaultPolicy: DefaultPolicy = configuredPolicy === "allow" ? "allow" : "deny";
	const permissions = await inSlices(compileInSteps(policies, defaultPolicy), context.clock);
	const caller = { accessorId: expanded.token.accessorId, permissions };

	// Only callers that may read tokens see the names that are hidden from a token. Reading a token by its accessor ID
	// has already required that permission.
	const showsNames = accessorId !== undefined || permissions.allows({ resource: "acl", access: "read" }, "");
	const visibility = chooseVisibility(showsNames, expanded.token.accessorId);

	const result = explainsHttpRequest
		? await dryRunRequest(toExplainedRequest(body), routes, { request, context, caller, visibility })
		: { missing: parseNeeds(body), checks: [], otherError: undefined };
	const needs = [...result.missing, ...singleNameNeeds(result)].map(withPermissionName);

	return json({
		...(explainsHttpRequest && visibility === "anonymous" ? { Partial: true } : {}),
		...explainNeeds(policies, defaultPolicy, needs),
		...(explainsHttpRequest ? { Lists: result.checks.filter(isList).map((each) => listJson(each, showsNames)) } : {}),
		...(result.otherError === undefined ? {} : { OtherError: result.otherError }),
		Token: { AccessorID: expanded.token.accessorId, Description: expanded.token.description },
	});
}

function requireLocalDatacenter(request: ApiRequest, context: Context): void {
	const datacenter = request.query.first("dc") ?? "";
	if (datacenter !== "" && datacenter !== context.config.datacenter) {
		throw badRequest(`this agent can only explain requests to its own datacenter; use an agent in ${datacenter}`);
	}
}

/** Returns how much the dry run may reveal to the caller (see `Visibility` in `dry-run.ts`). */
function chooseVisibility(showsNames: boolean, accessorId: string): "all" | "own" | "anonymous" {
	if (showsNames) return "all";
	return accessorId === anonymousToken.accessorId ? "anonymous" : "own";
}

function toExplainedRequest({ Method: method = "GET", Path: url = "", Body: body = "" }: ExplainBody) {
	return { method: method.toUpperCase(), url: url.replace(/^https?:\/\/[^/]*/i, ""), body };
}

function parseNeeds({ Permissions: requested = [] }: ExplainBody): readonly Need[] {
	if (requested.length === 0) throw badRequest("nothing to explain: specify Method and Path, or Permissions");
	return requested.map(({ Permission: permissionName = "", Name: name = "" }) => {
		const permission = permissionNames.get(permissionName);
		if (permission === undefined)
			throw badRequest(`${JSON.stringify(permissionName)} is not a valid permission; expected one such as key:write`);
		return { permission, name: isNamedPermission(permission) ? name : "" };
	});
}

/** Parses the policies that apply in this datacenter, and gives them human-readable names. */
function* parsePolicies({ policies }: AclExpandedToken, datacenter: string): Steps<readonly Policy[]> {
	const applicable = policies.filter(({ datacenters }) => datacenters.length === 0 || datacenters.includes(datacenter));
	const parsed: Policy[] = [];
	for (const policy of applicable) parsed.push(yield* parsePolicyInSteps(policy.rules, displayName(policy)));
	return parsed;
}

/**
 * Returns a policy's name for the explanation. A synthetic policy, which is generated from an identity or a template,
 * has a meaningless name, so its description is used.
 */
function displayName({ name, description }: AclPolicyRecord): string {
	return name.startsWith("synthetic-policy-")
		? description.replace(/^synthetic policy for /, "").replaceAll('"', "")
		: `policy ${name}`;
}

/**
 * Returns the granted permissions that were checked for a single name. Permissions that were checked for several names
 * are reported as lists.
 */
function singleNameNeeds({ checks }: DryRunResult): readonly Need[] {
	return checks
		.filter((each) => !isList(each))
		.flatMap(({ permission, allowed }) => [...allowed].map((name) => ({ permission, name })));
}

/** Returns whether a permission was used to filter a list, judging by whether it hid a name or allowed several. */
function isList({ allowed, denied }: PermissionChecks): boolean {
	return denied.size > 0 || allowed.size > 1;
}

function listJson({ permission, allowed, denied }: PermissionChecks, showsNames: boolean) {
	return {
		Permission: formatPermission(permission),
		Shown: allowed.size,
		Hidden: denied.size,
		...(showsNames ? { HiddenNames: [...denied].filter((name) => name !== "").slice(0, hiddenNamesMax) } : {}),
	};
}

function withPermissionName(need: Need): NamedNeed {
	return { ...need, permissionName: formatPermission(need.permission) };
}
