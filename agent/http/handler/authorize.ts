import { type Permission, requirePermission } from "../../security/policy/index.ts";
import type { ApiRequest } from "./route.ts";

/**
 * Fails with `PERMISSION_DENIED` if the token lacks the permission. The error names the token's accessor ID, the
 * permission, and the key, service or node, but never the secret.
 */
export function authorize(request: ApiRequest, permission: Permission, name: string): void {
	requirePermission(request.caller, permission, name);
}
