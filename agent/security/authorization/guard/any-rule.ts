import { andThen } from "../../../../lib/async/in-slices.ts";
import type { AnyMethod } from "../../../endpoints/index.ts";
import type { RightsSource, TokenRights } from "../../policy/index.ts";
import type { Requester, RuleParts } from "./requester.ts";

/** A rule whose method is not known to the compiler. `Rules` has checked that they fit. */
export interface AnyRule {
	readonly open?: string;
	readonly needs?: (by: Requester, ...asked: unknown[]) => void;
	readonly shows?: (by: Requester, answer: unknown, ...asked: unknown[]) => unknown;
	readonly runs?: (by: Requester, method: AnyMethod, ...asked: unknown[]) => unknown;
	readonly finds?: (parts: RuleParts, method: AnyMethod, ...asked: unknown[]) => unknown;
}

/** The rights of requests. The optional methods are those of `ServerRights`; without them, rights are looked up again after each answer. */
export interface Rights extends RightsSource {
	isCurrent?(found: TokenRights): boolean;
	whenChanged?(secret: string, found: TokenRights, onChange: () => void): () => void;
}

export function tokenOf(asked: readonly unknown[]): string {
	return (asked.at(-1) as { readonly token: string }).token;
}

/** Calls a method as its rule says. */
export function apply(method: AnyMethod, { needs, shows, runs }: AnyRule, by: Requester, asked: unknown[]): unknown {
	if (runs !== undefined) return runs(by, method, ...asked);
	needs?.(by, ...asked);
	const answer = method(...asked);
	return shows === undefined ? answer : andThen(answer, (value) => shows(by, value, ...asked));
}
