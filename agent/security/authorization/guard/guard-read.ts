import { errorCode } from "../../../../lib/errors.ts";
import { type AnyMethod, CallEnd, type ReadOptions } from "../../../endpoints/index.ts";
import type { TokenPermissions } from "../../policy/index.ts";
import { type AnyRule, applyRule, type Permissions, requestToken } from "./any-rule.ts";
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
 * permissions that the result was filtered with. If they have changed, the method is called again, without blocking,
 * under the new permissions.
 */
export function guardRead(read: ReadDependencies): AnyMethod {
	const { method, rule, permissions, deps } = read;
	const { authorize, redact, wrap } = rule;
	const slowPath: AnyMethod = (...args) => readWithRecheck(read, args);
	const isCurrent = permissions.isCurrent?.bind(permissions);
	if (wrap !== undefined || isCurrent === undefined) return slowPath;

	// Fast path: most reads do not block, and their permissions do not change while they run. Handle those here, because
	// `readWithRecheck` would double the guard's overhead.
	return (...args) => {
		const { token, minIndex } = args[args.length - 1] as ReadOptions;
		if (minIndex > 0) return slowPath(...args);

		try {
			const found = permissions.getPermissions(token);
			if (found instanceof Promise) return found.then(() => slowPath(...args));

			const requester = new Requester(found, token !== "", deps);
			authorize?.(requester, ...args);
			return (method(...args) as Promise<unknown>).then((result) => {
				if (!isCurrent(found)) return slowPath(...args);

				const filtered = redact === undefined ? result : redact(requester, result, ...args);
				// A long list is filtered in time slices, and the permissions can change between slices.
				return filtered instanceof Promise
					? filtered.then((value: unknown) => (isCurrent(found) ? value : slowPath(...args)))
					: filtered;
			});
		} catch (error) {
			return Promise.reject(error as Error);
		}
	};
}

/** Retries a read until it completes without a change to the token's permissions. Only the first attempt may block. */
async function readWithRecheck({ method, rule, permissions, deps, withoutWait }: ReadDependencies, args: unknown[]) {
	const token = requestToken(args);
	let found = await permissions.getPermissions(token);

	const nonBlockingArgs = () => [...args.slice(0, -1), { ...(args.at(-1) as object), ...withoutWait }];
	for (let attemptArgs = args; ; attemptArgs = nonBlockingArgs()) {
		const requester = new Requester(found, token !== "", deps);
		const result = await callUntilChanged((callArgs) => applyRule(method, rule, requester, callArgs), {
			permissions,
			token,
			found,
			args: attemptArgs,
		});

		if (result !== permissionsChanged) {
			// Without `isCurrent`, assume that the permissions can have changed only during the first attempt, because
			// retries do not block.
			const isRetry = attemptArgs !== args;
			const isUpToDate = permissions.isCurrent === undefined ? isRetry : permissions.isCurrent(found);
			if (isUpToDate) return result;
		}

		// The permissions may have changed. If a new lookup returns the same ones, the result is still valid.
		const current = await permissions.getPermissions(token);
		if (result !== permissionsChanged && current.permissions === found.permissions) return result;
		found = current;
	}
}

/** Returned instead of a result when a blocking read is aborted because the token's permissions changed. */
const permissionsChanged = Symbol("permissions changed");

interface PendingRead {
	readonly permissions: Permissions;
	readonly token: string;
	readonly found: TokenPermissions;
	readonly args: unknown[];
}

/**
 * Runs a read. If the read blocks and the token's permissions change in the meantime, aborts it and returns
 * `permissionsChanged`.
 */
function callUntilChanged(
	call: (args: unknown[]) => unknown,
	{ permissions, token, found, args }: PendingRead,
): unknown {
	const { minIndex = 0 } = args.at(-1) as Partial<ReadOptions>;
	const whenChanged = permissions.whenChanged?.bind(permissions);
	if (minIndex === 0 || whenChanged === undefined) return call(args);
	return waitUntilChanged(call, args, (onChange) => whenChanged(token, found, onChange));
}

/**
 * Runs a blocking read with a signal that is aborted when the permissions change or the caller's own signal is aborted.
 */
async function waitUntilChanged(
	call: (args: unknown[]) => unknown,
	args: unknown[],
	whenChanged: (onChange: () => void) => () => void,
): Promise<unknown> {
	const options = args.at(-1) as ReadOptions;
	const { signal } = options;
	const cancellation = new CallEnd();
	const abort = () => cancellation.abort();

	let hasChanged = false;
	const unsubscribe = whenChanged(() => {
		hasChanged = true;
		abort();
	});
	signal?.addEventListener("abort", abort, { once: true });
	if (signal?.aborted === true) abort();

	try {
		return await call([...args.slice(0, -1), { ...options, signal: cancellation }]);
	} catch (error) {
		const wasAbortedByChange = hasChanged && errorCode(error) === "WAIT_ABORTED" && signal?.aborted !== true;
		if (wasAbortedByChange) return permissionsChanged;
		throw error;
	} finally {
		unsubscribe();
		signal?.removeEventListener("abort", abort);
	}
}
