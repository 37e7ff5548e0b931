/** Tokens, policies, roles and logins, and the guard that applies them to the endpoints. */

export type { AclSettings, ResetFile } from "./acl/context.ts";
export { generatePolicies } from "./acl/expanded.ts";
export { withPolicyHashes } from "./acl/hashed-policies.ts";
export { aclEndpoints } from "./acl/index.ts";
export type { SelectorFilter } from "./acl/login/claims.ts";
export { createRemoteDnsToken, remoteTokenMapper } from "./acl/remote-dns-token.ts";
export type { ServerPermissions } from "./guard/found-permissions.ts";
export { requireEvent } from "./guard/gossip-rules.ts";
export { guardEndpoints, guardEvents } from "./guard/guard-endpoints.ts";
export { observeServerPermissions, permissionsOrAnonymous } from "./guard/observed-permissions.ts";
export type { MethodName } from "./guard/rule.ts";
export { createServerPermissions, type RemotePermissions } from "./guard/server-permissions.ts";
export { switchEndpoints } from "./guard/switched-endpoints.ts";
export { withReadableRoutes } from "./guard/tool-rules.ts";
