import { errorCode } from "../../../../lib/errors.ts";
import { type AnyMethod, CallEnd, type ReadOptions } from "../../../endpoints/index.ts";
import type { TokenPermissions } from "../../policy/index.ts";
import { type AnyRule, apply, type Permissions, tokenOf } from "./any-rule.ts";
import { Requester, type RuleDependencies } from "./requester.ts";

interface ReadDependencies {
	readonly method: AnyMethod;
	readonly rule: AnyRule;
	readonly permissions: Permissions;
	readonly deps: RuleDependencies;
	/** Options that make the method return immediately. */
	readonly withoutWait: object;
}

/**
 * Guards a read that may block until something changes. A result is returned only if the token still has the
 * permissions that it was filtered with. Otherwise, the method is called again without blocking.
 */
export function guardRead(read: ReadDependencies): AnyMethod {
	const { method, rule, permissions, deps } = read;
	const { needs, shows, runs } = rule;
	const carefully: AnyMethod = (...asked) => readCarefully(read, asked);
	const isCurrent = permissions.isCurrent?.bind(permissions);
	if (runs !== undefined || isCurrent === undefined) return carefully;

	// Fast path: most reads do not block, and their permissions do not change while they run. `readWithRecheck` would
	// double the guard's overhead for them.
	return (...asked) => {
		const { token, minIndex } = asked[asked.length - 1] as ReadOptions;
		if (minIndex > 0) return carefully(...asked);

		try {
			const found = permissions.permissionsOf(token);
			if (found instanceof Promise) return found.then(() => carefully(...asked));

			const by = new Requester(found, token !== "", deps);
			needs?.(by, ...asked);
			return (method(...asked) as Promise<unknown>).then((result) => {
				if (!isCurrent(found)) return carefully(...asked);

				const shown = shows === undefined ? result : shows(by, result, ...asked);
				// A long list is filtered in time slices, and the permissions can change between slices.
				return shown instanceof Promise
					? shown.then((value: unknown) => (isCurrent(found) ? value : carefully(...asked)))
					: shown;
			});
		} catch (error) {
			return Promise.reject(error as Error);
		}
	};
}

/** Repeats a read until it completes without a change to the token's permissions. */
async function readCarefully({ method, rule, permissions, deps, withoutWait }: ReadDependencies, asked: unknown[]) {
	const token = tokenOf(asked);
	let found = await permissions.permissionsOf(token);

	for (let last = asked; ; last = [...asked.slice(0, -1), { ...(asked.at(-1) as object), ...withoutWait }]) {
		const by = new Requester(found, token !== "", deps);
		const result = await askUntilChanged((now) => apply(method, rule, by, now), {
			permissions,
			token,
			found,
			args: last,
		});
		if (result !== permissionsChanged) {
			// Without `isCurrent`, assume that permissions change only during the first call, which is the one that may
			// block.
			const isRetry = last !== asked;
			const isUpToDate = permissions.isCurrent === undefined ? isRetry : permissions.isCurrent(found);
			if (isUpToDate) return result;
		}

		const present = await permissions.permissionsOf(token);
		if (result !== permissionsChanged && present.permissions === found.permissions) return result;
		found = present;
	}
}

const permissionsChanged = Symbol("permissions changed");

interface Asking {
	readonly permissions: Permissions;
	readonly token: string;
	readonly found: TokenPermissions;
	readonly args: unknown[];
}

/**
 * Calls `call`. If it blocks and the token's permissions change in the meantime, aborts the wait and returns
 * `permissionsChanged`.
 */
function askUntilChanged(ask: (args: unknown[]) => unknown, { permissions, token, found, args }: Asking): unknown {
	const { minIndex = 0 } = args.at(-1) as Partial<ReadOptions>;
	const whenChanged = permissions.whenChanged?.bind(permissions);
	return minIndex === 0 || whenChanged === undefined
		? ask(args)
		: waitUntilChanged(ask, args, (onChange) => whenChanged(token, found, onChange));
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
