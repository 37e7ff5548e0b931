import { DiscoError } from "../../../lib/errors.ts";
import type { Authorizer, Permission } from "./authorizer.ts";
import type { Permissions } from "./permissions.ts";
import type { TokenPermissions } from "./permissions-source.ts";

/**
 * Fails with `PERMISSION_DENIED` if the token does not have the permission. `name` is empty for resources without
 * names.
 */
export function requirePermission(
	{ accessorId, permissions }: TokenPermissions,
	permission: Permission,
	name: string,
): void {
	if (!permissions.allows(permission, name)) throw permissionDenied(accessorId, permission, name);
}

/** Fails with `PERMISSION_DENIED` if the token does not have the permission for all names, such as all nodes. */
export function requireEvery({ accessorId, permissions }: TokenPermissions, permission: Permission): void {
	const isAllowed = isCompiled(permissions) ? permissions.allowsEvery(permission) : permissions.allows(permission, "");
	if (!isAllowed) throw permissionDenied(accessorId, permission, `all ${permission.resource}s`);
}

function isCompiled(permissions: Authorizer): permissions is Permissions {
	return "allowsEvery" in permissions;
}

/**
 * Returns the error for a request that a token does not allow. The message matches Consul's, and never contains the
 * token's secret.
 */
export function permissionDenied(accessorId: string, { resource, access }: Permission, name: string): DiscoError {
	const on = name === "" ? "" : ` on ${JSON.stringify(name)}`;
	return new DiscoError(
		"PERMISSION_DENIED",
		`Permission denied: token with AccessorID '${accessorId}' lacks permission '${resource}:${access}'${on}`,
	);
}
