import { listOf, objectOf, text } from "../../../../lib/json/index.ts";
import { type Access, namedResources, type Permission, unnamedResources } from "../../../security/policy/index.ts";
import { decodeBodyWithPrefix, jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireAclEndpoints } from "./family.ts";

const checksMax = 64;

/** Consul's web UI always checks these resources too. They are always denied, because disco has no service mesh. */
const meshResources: readonly string[] = ["intention", "mesh", "peering"];

const checksBody = listOf(objectOf({ Resource: text, Access: text, Segment: text }, { ignoreUnknown: true }));

/**
 * `/v1/internal/acl/authorize` reports whether the caller's token has the given permissions. Consul's web UI uses it.
 */
export const aclAuthorizeRoutes: readonly Route[] = [
	{
		path: "/v1/internal/acl/authorize",
		about: { POST: { summary: "Check whether the caller's token has the given permissions" } },
		methods: { POST: { permission: "filtered", handle: authorize, body: checksBody } },
	},
];

function authorize(request: ApiRequest, context: Context): Reply {
	// Throws if ACLs are disabled.
	requireAclEndpoints(context);

	const checks = decodeBodyWithPrefix("Failed to decode request body", jsonBody(request), checksBody);
	if (checks.length > checksMax) {
		throw badRequest(`Refusing to process more than ${checksMax} authorizations at once`);
	}

	return json(
		checks.map(({ Resource: resource = "", Access: access = "", Segment: segment = "" }) => ({
			Resource: resource,
			...(segment === "" ? {} : { Segment: segment }),
			Access: access,
			Allow: !meshResources.includes(resource) && request.authorizer.allows(parsePermission(resource, access), segment),
		})),
	);
}

function parsePermission(resource: string, access: string): Permission {
	const knownResource = [...namedResources, ...unnamedResources].find((each) => each === resource);
	if (knownResource === undefined) throw badRequest(`Invalid ACL resource requested: ${JSON.stringify(resource)}`);

	const accesses: readonly Access[] = knownResource === "key" ? ["read", "list", "write"] : ["read", "write"];
	const knownAccess = accesses.find((each) => each === access);
	if (knownAccess === undefined) throw badRequest(`Invalid access level for ${resource} resource: ${access}`);
	return { resource: knownResource, access: knownAccess };
}
