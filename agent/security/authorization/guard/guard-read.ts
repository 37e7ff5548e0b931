import { errorCode } from "../../../../lib/errors.ts";
import { type AnyMethod, CallEnd, type ReadOptions } from "../../../endpoints/index.ts";
import type { TokenPermissions } from "../../policy/index.ts";
import { type AnyRule, apply, type Permissions, tokenOf } from "./any-rule.ts";
import { Requester, type RuleDependencies } from "./requester.ts";

interface ReadDependencies {
	readonly method: AnyMethod;
	readonly rule: AnyRule;
	readonly permissions: Permissions;
	readonly parts: RuleDependencies;
	/** Options with which the method answers immediately. */
	readonly withoutWait: object;
}

/**
 * Guards a method that reads and may wait for a change. An answer is returned only if the token still has the rights with which the answer
 * was made. Otherwise, the method is called again without a wait.
 */
export function guardRead(read: ReadDependencies): AnyMethod {
	const { method, rule, permissions, parts } = read;
	const { needs, shows, runs } = rule;
	const carefully: AnyMethod = (...asked) => readCarefully(read, asked);
	const isCurrent = permissions.isCurrent?.bind(permissions);
	if (runs !== undefined || isCurrent === undefined) return carefully;
	// Most reads do not wait, and their rights do not change meanwhile. `readCarefully` would double what the guard costs them.
	return (...asked) => {
		const { token, minIndex } = asked[asked.length - 1] as ReadOptions;
		if (minIndex > 0) return carefully(...asked);
		try {
			const found = permissions.permissionsOf(token);
			if (found instanceof Promise) return found.then(() => carefully(...asked));
			const by = new Requester(found, token !== "", parts);
			needs?.(by, ...asked);
			return (method(...asked) as Promise<unknown>).then((result) => {
				if (!isCurrent(found)) return carefully(...asked);
				const shown = shows === undefined ? result : shows(by, result, ...asked);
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

async function readCarefully({ method, rule, permissions, parts, withoutWait }: ReadDependencies, asked: unknown[]) {
	const token = tokenOf(asked);
	let found = await permissions.permissionsOf(token);
	for (let last = asked; ; last = [...asked.slice(0, -1), { ...(asked.at(-1) as object), ...withoutWait }]) {
		const by = new Requester(found, token !== "", parts);
		const result = await askUntilChanged((now) => apply(method, rule, by, now), {
			permissions,
			token,
			found,
			asked: last,
		});
		if (result !== permissionsChanged) {
			// Without `isCurrent`, we assume that rights change only during the first call, which may wait.
			if (permissions.isCurrent === undefined ? last !== asked : permissions.isCurrent(found)) return result;
		}
		const present = await permissions.permissionsOf(token);
		if (result !== permissionsChanged && present.permissions === found.permissions) return result;
		found = present;
	}
}

const permissionsChanged = Symbol("rights changed");

interface Asking {
	readonly permissions: Permissions;
	readonly token: string;
	readonly found: TokenPermissions;
	readonly asked: unknown[];
}

/** Calls `ask`. If it waits for news and the rights of the token change meanwhile, the wait ends and the result is `permissionsChanged`. */
function askUntilChanged(ask: (asked: unknown[]) => unknown, { permissions, token, found, asked }: Asking): unknown {
	const { minIndex = 0 } = asked.at(-1) as Partial<ReadOptions>;
	const whenChanged = permissions.whenChanged?.bind(permissions);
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
		if (hasChanged && errorCode(error) === "WAIT_ABORTED" && signal?.aborted !== true) return permissionsChanged;
		throw error;
	} finally {
		forget();
		signal?.removeEventListener("abort", abort);
	}
}
