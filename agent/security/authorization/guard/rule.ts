import type { MaybePromise } from "../../../../lib/async/in-slices.ts";
import type { Endpoints } from "../../../endpoints/index.ts";
import type { Requester, RuleDependencies } from "./requester.ts";

/**
 * Describes how the guard, which wraps a server's endpoints, authorizes calls of one method.
 *
 * - `exemptBecause`: the method needs no permission, for the given reason. The caller's token is not even looked up.
 * - `authorize`: runs before the method, and throws `PERMISSION_DENIED` if the requester may not call it with these
 *   arguments.
 * - `redact`: runs after the method, and returns the part of the result that the requester may read.
 * - `wrap`: is called instead of the method and calls it, for methods whose intermediate steps depend on permissions.
 * - `wrapWithLookup`: like `wrap`, but also looks up the permissions, because a token other than the caller's may
 *   apply.
 *
 * Rules must check permissions only through the requester's `permissions`, so that a dry run can record the checks.
 */
export type Rule<Method> = Method extends (...args: infer Args extends readonly unknown[]) => infer Result
	?
			| { readonly exemptBecause: string }
			| {
					readonly authorize: (requester: Requester, ...args: Args) => void;
					readonly redact?: (
						requester: Requester,
						result: Awaited<Result>,
						...args: Args
					) => MaybePromise<Awaited<Result>>;
			  }
			| {
					readonly redact: (
						requester: Requester,
						result: Awaited<Result>,
						...args: Args
					) => MaybePromise<Awaited<Result>>;
			  }
			| { readonly wrap: (requester: Requester, method: Method, ...args: Args) => Result }
			| { readonly wrapWithLookup: (deps: RuleDependencies, method: Method, ...args: Args) => Result }
	: never;

type Methods<Family extends keyof Endpoints> = Required<NonNullable<Endpoints[Family]>>;

/** A method's name, qualified by its family, such as `kv.get`. */
export type MethodName = {
	[Family in keyof Endpoints]-?: `${Family}.${keyof Methods<Family> & string}`;
}[keyof Endpoints];

/** The rules for one family of endpoints, such as `kv`. A method without a rule is a compile error. */
export type FamilyRules<Family extends keyof Endpoints> = {
	readonly [Name in keyof Methods<Family>]: Rule<Methods<Family>[Name]>;
};

export type Rules = { readonly [Family in keyof Endpoints]-?: FamilyRules<Family> };
