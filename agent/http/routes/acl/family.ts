import { DiscoError } from "../../../../lib/errors.ts";
import { type AclEndpoints, isAclOff } from "../../../endpoints/index.ts";
import { badRequest } from "../../handler/failures.ts";
import type { ApiRequest, Context, Operation } from "../../handler/route.ts";

/** Returns the endpoints of access control. Fails with `ACL_OFF` (401) while it is off. */
export function aclOf({ endpoints }: Context): AclEndpoints {
	if (endpoints.acl === undefined || isAclOff(endpoints)) throw new DiscoError("ACL_OFF", "ACL support disabled");
	return endpoints.acl;
}

/** Makes an operation that calls these methods, which check the token. */
export function aclOperation(
	methods: keyof AclEndpoints | readonly (keyof AclEndpoints)[],
	handle: (request: ApiRequest, context: Context, acl: AclEndpoints) => ReturnType<Operation["handle"]>,
	body?: Operation["body"],
): Operation {
	return {
		permission: "guarded",
		asks: [methods].flat().map((method) => `acl.${method}` as const),
		handle: (request, context) => handle(request, context, aclOf(context)),
		body,
	};
}

/** Returns the last part of the path. Fails with 400 if it is missing; `what` names it. */
export function requiredItem({ item }: ApiRequest, what: string): string {
	if (item === "") throw badRequest(`Missing ${what}`);
	return item;
}

/** Returns the error for an object that does not exist. Clients of Consul 1.14 expect 403 and exactly this text. */
export function aclNotFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}
