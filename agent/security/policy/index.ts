/**
 * Implements the access control logic: parses policy rules, decides what they allow, and explains its decisions. It
 * does no I/O.
 */
export type { Access, Authorizer, Permission, Resource } from "./authorizer.ts";
export { allowAll } from "./authorizer.ts";
export {
	anonymousToken,
	type BuiltinPolicy,
	globalManagement,
	globalReadOnly,
	isPolicyName,
	isRoleName,
} from "./builtin.ts";
export { hashPolicies, policyHash, roleHash, tokenHash } from "./content-hash.ts";
export { type Explanation, explain, explainTree, type Overruled } from "./explain.ts";
export { explainNeeds, formatPermission, isNamedPermission, type NamedNeed, permissionNames } from "./explain-needs.ts";
export { type Granted, grantedPolicies } from "./granted-policies.ts";
export { createPermissionsObserver } from "./observed-permissions.ts";
export { parsePolicy, parsePolicyInSteps } from "./parse-policy.ts";
export { compileInSteps, compilePermissions, type DefaultPolicy, type Permissions } from "./permissions.ts";
export { PermissionsCache } from "./permissions-cache.ts";
export type { PermissionsSource, TokenPermissions } from "./permissions-source.ts";
export { permissionDenied, requireEvery, requirePermission } from "./require-permission.ts";
export {
	formatRule,
	type Level,
	namedResources,
	type Policy,
	type Rule,
	type RuleContent,
	unnamedResources,
} from "./rule.ts";
export { explainNeed, type Need, smallestPolicy } from "./smallest-policy.ts";
export { suggestedPolicy } from "./suggested-policy.ts";
export {
	isIdentityName,
	isPrefixName,
	nodeIdentityRules,
	type PolicyTemplate,
	policyTemplates,
	serviceIdentityRules,
} from "./templates.ts";
export { type TokenUses, UseLog } from "./use-log.ts";
export { usesWithoutRule } from "./uses-without-rule.ts";
