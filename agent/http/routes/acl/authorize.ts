import { listOf, objectOf, text } from "../../../../lib/json/index.ts";
import { type Access, namedResources, type Permission, wholeResources } from "../../../security/policy/index.ts";
import { decodeBodyOr, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireAclEndpoints } from "./family.ts";

const questionsMax = 64;

/** Consul's web UI always checks these resources too. They are always denied, because disco has no service mesh. */
const meshResources: readonly string[] = ["intention", "mesh", "peering"];

const questionsBody = listOf(objectOf({ Resource: text, Access: text, Segment: text }, { ignoreUnknown: true }));

/**
 * `/v1/internal/acl/authorize` reports whether the caller's token has the given permissions. Consul's web UI uses it.
 */
export const aclAuthorizeRoutes: readonly Route[] = [
	{
		path: "/v1/internal/acl/authorize",
		about: { POST: { summary: "Check whether the caller's token has the given permissions" } },
		methods: { POST: { permission: "filtered", handle: authorize, body: questionsBody } },
	},
];

function authorize(request: ApiRequest, context: Context): Reply {
	// Throws if ACLs are disabled.
	requireAclEndpoints(context);

	const questions = decodeBodyOr("Failed to decode request body", jsonBody(request), questionsBody);
	if (questions.length > questionsMax) {
		throw badRequest(`Refusing to process more than ${questionsMax} authorizations at once`);
	}

	return json(
		questions.map(({ Resource: resource = "", Access: access = "", Segment: segment = "" }) => ({
			Resource: resource,
			...(segment === "" ? {} : { Segment: segment }),
			Access: access,
			Allow: !meshResources.includes(resource) && request.authorizer.allows(parsePermission(resource, access), segment),
		})),
	);
}

function parsePermission(resource: string, access: string): Permission {
	const known = [...namedResources, ...wholeResources].find((each) => each === resource);
	if (known === undefined) throw badRequest(`Invalid ACL resource requested: ${JSON.stringify(resource)}`);

	const accesses: readonly Access[] = known === "key" ? ["read", "list", "write"] : ["read", "write"];
	const wanted = accesses.find((each) => each === access);
	if (wanted === undefined) throw badRequest(`Invalid access level for ${resource} resource: ${access}`);
	return { resource: known, access: wanted };
}
