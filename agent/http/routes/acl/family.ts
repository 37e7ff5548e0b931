import { DiscoError } from "../../../../lib/errors.ts";
import { type AclEndpoints, isAclOff } from "../../../endpoints/index.ts";
import { badRequest } from "../../handler/failures.ts";
import type { ApiRequest, Context, Operation } from "../../handler/route.ts";

/** Returns the ACL endpoints. Fails with `ACL_OFF` (401) if ACLs are disabled. */
export function requireAclEndpoints({ endpoints }: Context): AclEndpoints {
	if (endpoints.acl === undefined || isAclOff(endpoints)) throw new DiscoError("ACL_OFF", "ACL support disabled");
	return endpoints.acl;
}

/** Creates an operation whose handler calls the given ACL methods. The methods check the token themselves. */
export function aclOperation(
	methods: keyof AclEndpoints | readonly (keyof AclEndpoints)[],
	handle: (request: ApiRequest, context: Context, acl: AclEndpoints) => ReturnType<Operation["handle"]>,
	body?: Operation["body"],
): Operation {
	return {
		permission: "guarded",
		calls: [methods].flat().map((method) => `acl.${method}` as const),
		handle: (request, context) => handle(request, context, requireAclEndpoints(context)),
		body,
	};
}

/** Returns the last part of the path. Fails with 400 if it is missing; `itemName` describes it in the error message. */
export function requiredItem({ item }: ApiRequest, itemName: string): string {
	if (item === "") throw badRequest(`Missing ${itemName}`);
	return item;
}

/** Returns the error for an object that does not exist. Clients of Consul 1.14 expect 403 and exactly this text. */
export function aclNotFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}
