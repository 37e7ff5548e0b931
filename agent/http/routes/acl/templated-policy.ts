import { type Encodable, objectOf, text } from "../../../../lib/json/index.ts";
import { type PolicyTemplate, policyHash, policyTemplates } from "../../../security/policy/index.ts";
import { decodeBodyWithPrefix, isBlank, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { empty, json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Operation, Route } from "../../handler/route.ts";
import { requireAclEndpoints } from "./family.ts";

/** JSON schema for the variables of templates that require a name. */
const nameSchema = JSON.stringify(
	{ type: "object", properties: { name: { type: "string", minLength: 1 } }, required: ["name"] },
	undefined,
	"\t",
);

const variablesBody = objectOf({ Name: text }, { ignoreUnknown: true });

/** `/v1/acl/templated-policies` and `/v1/acl/templated-policy/...`, which were added in Consul 1.17. */
export const aclTemplatedPolicyRoutes: readonly Route[] = [
	{
		path: "/v1/acl/templated-policies",
		about: { GET: { summary: "List templated policies, keyed by name" } },
		methods: { GET: aclReadOperation(list) },
	},
	{
		path: "/v1/acl/templated-policy/name/",
		about: { GET: { summary: "Read a templated policy", item: "templated_policy" } },
		methods: { GET: aclReadOperation(read) },
	},
	{
		path: "/v1/acl/templated-policy/preview/",
		about: {
			POST: {
				summary: "Preview the policy that a templated policy generates for the given variables",
				item: "templated_policy",
			},
		},
		methods: { POST: { ...aclReadOperation(preview), body: variablesBody } },
	},
];

function aclReadOperation(handle: (request: ApiRequest) => Reply): Operation {
	return {
		permission: { resource: "acl", access: "read", of: () => "" },
		handle: (request, context: Context) => {
			// Throws if ACLs are disabled.
			requireAclEndpoints(context);
			return handle(request);
		},
	};
}

function list(): Reply {
	return json(new Map(policyTemplates.map((template) => [template.name, templateJson(template)])));
}

function read({ item }: ApiRequest): Reply {
	const template = findTemplate(item);
	return template === undefined ? empty(404) : json(templateJson(template));
}

/** Returns the policy that a template generates for the given variables. */
function preview(request: ApiRequest): Reply {
	const template = findTemplate(request.item);
	if (template === undefined) throw badRequest(`templated policy ${JSON.stringify(request.item)} does not exist`);

	const body = jsonBody(request);
	const variables = isBlank(body) ? {} : decodeBodyWithPrefix("Failed to decode request body", body, variablesBody);
	const name = variables.Name ?? "";
	if (template.needsName && name === "")
		throw badRequest(`templated policy ${template.name} requires the variable Name`);

	const policy = {
		name: `preview of ${template.name}`,
		description: template.about,
		rules: template.rules(name),
		datacenters: [],
	};
	return json({
		ID: "",
		Name: policy.name,
		Description: policy.description,
		Rules: policy.rules,
		Hash: Buffer.from(policyHash(policy)).toString("base64"),
		CreateIndex: 0,
		ModifyIndex: 0,
	});
}

function findTemplate(name: string): PolicyTemplate | undefined {
	return policyTemplates.find((template) => template.name === name);
}

function templateJson({ name, about, needsName, rules }: PolicyTemplate): Encodable {
	return {
		TemplateName: name,
		Schema: needsName ? nameSchema : "",
		Template: rules("{{.Name}}"),
		Description: about,
	};
}
