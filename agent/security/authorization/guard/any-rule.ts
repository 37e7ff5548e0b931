import { andThen } from "../../../../lib/async/in-slices.ts";
import type { AnyMethod } from "../../../endpoints/index.ts";
import type { PermissionsSource, TokenPermissions } from "../../policy/index.ts";
import type { Requester, RuleDependencies } from "./requester.ts";

/** A rule with its method's types erased. The `Rules` type has already checked that each rule matches its method. */
export interface AnyRule {
	readonly open?: string;
	readonly needs?: (by: Requester, ...asked: unknown[]) => void;
	readonly shows?: (by: Requester, result: unknown, ...asked: unknown[]) => unknown;
	readonly runs?: (by: Requester, method: AnyMethod, ...asked: unknown[]) => unknown;
	readonly finds?: (deps: RuleDependencies, method: AnyMethod, ...asked: unknown[]) => unknown;
}

/**
 * Looks up the permissions of requests. The optional methods come from `ServerPermissions`; without them, permissions
 * are looked up again after each read.
 */
export interface Permissions extends PermissionsSource {
	isCurrent?(found: TokenPermissions): boolean;
	whenChanged?(secret: string, found: TokenPermissions, onChange: () => void): () => void;
}

/** Returns the token from a call's options, which are always its last argument. */
export function tokenOf(asked: readonly unknown[]): string {
	return (asked.at(-1) as { readonly token: string }).token;
}

/** Calls a method and enforces its rule. */
export function apply(method: AnyMethod, { needs, shows, runs }: AnyRule, by: Requester, asked: unknown[]): unknown {
	if (runs !== undefined) return runs(by, method, ...asked);
	needs?.(by, ...asked);
	const result = method(...asked);
	return shows === undefined ? result : andThen(result, (value) => shows(by, value, ...asked));
}
