import { andThen } from "../../../../lib/async/in-slices.ts";
import type { AnyMethod } from "../../../endpoints/index.ts";
import type { PermissionsSource, TokenPermissions } from "../../policy/index.ts";
import type { Requester, RuleDependencies } from "./requester.ts";

/**
 * A `Rule` (see rule.ts for the meaning of each field) with its method's types erased, so that one function can enforce
 * the rule of any method. The `Rules` type has already checked that each rule matches its method.
 */
export interface AnyRule {
	readonly exemptBecause?: string;
	readonly authorize?: (requester: Requester, ...args: unknown[]) => void;
	readonly redact?: (requester: Requester, result: unknown, ...args: unknown[]) => unknown;
	readonly wrap?: (requester: Requester, method: AnyMethod, ...args: unknown[]) => unknown;
	readonly wrapWithLookup?: (deps: RuleDependencies, method: AnyMethod, ...args: unknown[]) => unknown;
}

/**
 * Looks up the permissions of tokens. The optional methods are described in `ServerPermissions`. If they are absent,
 * the guard detects a change by looking up the permissions again after each read.
 */
export interface Permissions extends PermissionsSource {
	isCurrent?(found: TokenPermissions): boolean;
	whenChanged?(secret: string, found: TokenPermissions, onChange: () => void): () => void;
}

/** Returns the token from a call's options, which are always its last argument. */
export function requestToken(args: readonly unknown[]): string {
	return (args.at(-1) as { readonly token: string }).token;
}

/**
 * Checks the requester's permissions, calls the method, and removes anything from the result that the requester may not
 * read.
 */
export function applyRule(
	method: AnyMethod,
	{ authorize, redact, wrap }: AnyRule,
	requester: Requester,
	args: unknown[],
): unknown {
	if (wrap !== undefined) return wrap(requester, method, ...args);
	authorize?.(requester, ...args);
	const result = method(...args);
	return redact === undefined ? result : andThen(result, (value) => redact(requester, value, ...args));
}
