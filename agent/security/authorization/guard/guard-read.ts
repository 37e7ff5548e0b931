import { errorCode } from "../../../../lib/errors.ts";
import { type AnyMethod, CallEnd, type ReadOptions } from "../../../endpoints/index.ts";
import type { TokenRights } from "../../policy/index.ts";
import { type AnyRule, apply, type Rights, tokenOf } from "./any-rule.ts";
import { Requester, type RuleParts } from "./requester.ts";

interface ReadParts {
	readonly method: AnyMethod;
	readonly rule: AnyRule;
	readonly rights: Rights;
	readonly parts: RuleParts;
	/** Options with which the method answers immediately. */
	readonly withoutWait: object;
}

/**
 * Guards a method that reads and may wait for a change. An answer is returned only if the token still has the rights with which the answer
 * was made. Otherwise, the method is called again without a wait.
 */
export function guardRead(read: ReadParts): AnyMethod {
	const { method, rule, rights, parts } = read;
	const { needs, shows, runs } = rule;
	const carefully: AnyMethod = (...asked) => readCarefully(read, asked);
	const isCurrent = rights.isCurrent?.bind(rights);
	if (runs !== undefined || isCurrent === undefined) return carefully;
	// Most reads do not wait, and their rights do not change meanwhile. `readCarefully` would double what the guard costs them.
	return (...asked) => {
		const { token, minIndex } = asked[asked.length - 1] as ReadOptions;
		if (minIndex > 0) return carefully(...asked);
		try {
			const found = rights.rightsOf(token);
			if (found instanceof Promise) return found.then(() => carefully(...asked));
			const by = new Requester(found, token !== "", parts);
			needs?.(by, ...asked);
			return (method(...asked) as Promise<unknown>).then((answer) => {
				if (!isCurrent(found)) return carefully(...asked);
				const shown = shows === undefined ? answer : shows(by, answer, ...asked);
				// A long list is filtered in slices, and the rights can change in between.
				return shown instanceof Promise
					? shown.then((value: unknown) => (isCurrent(found) ? value : carefully(...asked)))
					: shown;
			});
		} catch (error) {
			return Promise.reject(error as Error);
		}
	};
}

async function readCarefully({ method, rule, rights, parts, withoutWait }: ReadParts, asked: unknown[]) {
	const token = tokenOf(asked);
	let found = await rights.rightsOf(token);
	for (let last = asked; ; last = [...asked.slice(0, -1), { ...(asked.at(-1) as object), ...withoutWait }]) {
		const by = new Requester(found, token !== "", parts);
		const answer = await askUntilChanged((now) => apply(method, rule, by, now), { rights, token, found, asked: last });
		if (answer !== rightsChanged) {
			// Without `isCurrent`, we assume that rights change only during the first call, which may wait.
			if (rights.isCurrent === undefined ? last !== asked : rights.isCurrent(found)) return answer;
		}
		const present = await rights.rightsOf(token);
		if (answer !== rightsChanged && present.rights === found.rights) return answer;
		found = present;
	}
}

const rightsChanged = Symbol("rights changed");

interface Asking {
	readonly rights: Rights;
	readonly token: string;
	readonly found: TokenRights;
	readonly asked: unknown[];
}

/** Calls `ask`. If it waits for news and the rights of the token change meanwhile, the wait ends and the result is `rightsChanged`. */
function askUntilChanged(ask: (asked: unknown[]) => unknown, { rights, token, found, asked }: Asking): unknown {
	const { minIndex = 0 } = asked.at(-1) as Partial<ReadOptions>;
	const whenChanged = rights.whenChanged?.bind(rights);
	return minIndex === 0 || whenChanged === undefined
		? ask(asked)
		: waitUntilChanged(ask, asked, (onChange) => whenChanged(token, found, onChange));
}

async function waitUntilChanged(
	ask: (asked: unknown[]) => unknown,
	asked: unknown[],
	whenChanged: (onChange: () => void) => () => void,
): Promise<unknown> {
	const options = asked.at(-1) as ReadOptions;
	const { signal } = options;
	const end = new CallEnd();
	const abort = () => end.abort();
	let hasChanged = false;
	const forget = whenChanged(() => {
		hasChanged = true;
		abort();
	});
	signal?.addEventListener("abort", abort, { once: true });
	if (signal?.aborted === true) abort();
	try {
		return await ask([...asked.slice(0, -1), { ...options, signal: end }]);
	} catch (error) {
		if (hasChanged && errorCode(error) === "WAIT_ABORTED" && signal?.aborted !== true) return rightsChanged;
		throw error;
	} finally {
		forget();
		signal?.removeEventListener("abort", abort);
	}
}
