import type { MaybeLater } from "../../../../lib/async/in-slices.ts";
import type { Endpoints } from "../../../endpoints/index.ts";
import type { Requester, RuleDependencies } from "./requester.ts";

/**
 * Says how the guard treats a method.
 *
 * - `open`: the method needs no permission, for the given reason. Its callers' tokens are not even looked up.
 * - `needs`: throws `PERMISSION_DENIED` if the requester may not call the method with these arguments.
 * - `shows`: returns the part of the answer that the requester may read.
 * - `runs`: calls the method itself, because the permission decides about the middle of its work.
 * - `finds`: like `runs`, but also looks up the token itself, because another one may count instead.
 *
 * Rules ask for permissions only through the requester's `rights`, so that a dry run can record the questions.
 */
export type Rule<Method> = Method extends (...asked: infer Asked extends readonly unknown[]) => infer Result
	?
			| { readonly open: string }
			| {
					readonly needs: (by: Requester, ...asked: Asked) => void;
					readonly shows?: (by: Requester, result: Awaited<Result>, ...asked: Asked) => MaybeLater<Awaited<Result>>;
			  }
			| { readonly shows: (by: Requester, result: Awaited<Result>, ...asked: Asked) => MaybeLater<Awaited<Result>> }
			| { readonly runs: (by: Requester, method: Method, ...asked: Asked) => Result }
			| { readonly finds: (deps: RuleDependencies, method: Method, ...asked: Asked) => Result }
	: never;

type Methods<Family extends keyof Endpoints> = Required<NonNullable<Endpoints[Family]>>;

/** The name of a method with its family: `kv.get`. */
export type MethodName = {
	[Family in keyof Endpoints]-?: `${Family}.${keyof Methods<Family> & string}`;
}[keyof Endpoints];

/** The rules of one family. A method without a rule does not compile. */
export type FamilyRules<Family extends keyof Endpoints> = {
	readonly [Name in keyof Methods<Family>]: Rule<Methods<Family>[Name]>;
};

export type Rules = { readonly [Family in keyof Endpoints]-?: FamilyRules<Family> };
