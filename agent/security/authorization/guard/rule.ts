import type { MaybePromise } from "../../../../lib/async/in-slices.ts";
import type { Endpoints } from "../../../endpoints/index.ts";
import type { Requester, RuleDependencies } from "./requester.ts";

/**
 * Describes how the guard authorizes a method.
 *
 * - `open`: the method needs no permission, for the given reason. The caller's token is not even looked up.
 * - `needs`: throws `PERMISSION_DENIED` if the requester may not call the method with these arguments.
 * - `shows`: returns the part of the result that the requester may read.
 * - `runs`: calls the method itself, because permissions affect the method's intermediate steps.
 * - `finds`: like `runs`, but also looks up the token itself, because a different token may apply.
 *
 * Rules check permissions only through the requester's `permissions`, so that a dry run can record the checks.
 */
export type Rule<Method> = Method extends (...args: infer Args extends readonly unknown[]) => infer Result
	?
			| { readonly open: string }
			| {
					readonly needs: (requester: Requester, ...args: Args) => void;
					readonly shows?: (
						requester: Requester,
						result: Awaited<Result>,
						...args: Args
					) => MaybePromise<Awaited<Result>>;
			  }
			| {
					readonly shows: (
						requester: Requester,
						result: Awaited<Result>,
						...args: Args
					) => MaybePromise<Awaited<Result>>;
			  }
			| { readonly runs: (requester: Requester, method: Method, ...args: Args) => Result }
			| { readonly finds: (deps: RuleDependencies, method: Method, ...args: Args) => Result }
	: never;

type Methods<Family extends keyof Endpoints> = Required<NonNullable<Endpoints[Family]>>;

/** A method's name, qualified by its family, such as `kv.get`. */
export type MethodName = {
	[Family in keyof Endpoints]-?: `${Family}.${keyof Methods<Family> & string}`;
}[keyof Endpoints];

/** The rules of one family. A method without a rule is a compile error. */
export type FamilyRules<Family extends keyof Endpoints> = {
	readonly [Name in keyof Methods<Family>]: Rule<Methods<Family>[Name]>;
};

export type Rules = { readonly [Family in keyof Endpoints]-?: FamilyRules<Family> };
