import { plainText } from "../handler/reply.ts";
import type { Method, Operation, Route } from "../handler/route.ts";

const legacyAclPaths: Readonly<Record<string, Method>> = {
	"/v1/acl/create": "PUT",
	"/v1/acl/update": "PUT",
	"/v1/acl/destroy/": "PUT",
	"/v1/acl/info/": "GET",
	"/v1/acl/clone/": "PUT",
	"/v1/acl/list": "GET",
	"/v1/acl/rules/translate": "POST",
	"/v1/acl/rules/translate/": "GET",
};

/**
 * Endpoints that were removed with the legacy ACL system. They return 410, so that the authors of old clients can see
 * why their requests fail.
 */
export const removedRoutes: readonly Route[] = Object.entries(legacyAclPaths).map(([path, method]) => ({
	path,
	methods: { [method]: createRemovedOperation(path) },
}));

function createRemovedOperation(path: string): Operation {
	return {
		permission: "open",
		handle: () =>
			plainText(
				410,
				`Endpoint ${path} for the legacy ACL system was removed in Consul 1.11; use /v1/acl/token and /v1/acl/policy`,
			),
	};
}
