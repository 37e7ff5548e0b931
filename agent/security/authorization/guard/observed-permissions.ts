import { andThen, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { errorCode } from "../../../../lib/errors.ts";
import { createPermissionsObserver, type UseLog } from "../../policy/index.ts";
import type { FoundPermissions, ServerPermissions } from "./found-permissions.ts";

/**
 * Wraps a source of permissions so that `uses` records every access that is allowed only because of the default policy.
 *
 * With `countsOnly`, accesses that would be denied are recorded too and then allowed, and unknown tokens are treated
 * like the anonymous token.
 */
export function observeServerPermissions(
	source: ServerPermissions,
	uses: UseLog,
	countsOnly = false,
): ServerPermissions {
	const observe = createPermissionsObserver(uses, countsOnly);
	// Maps each wrapped result back to the original, because `source` recognizes only its own results.
	const originals = new WeakMap<FoundPermissions, FoundPermissions>();
	const originalOf = (found: FoundPermissions) => originals.get(found) ?? found;

	function observeFound(found: FoundPermissions): FoundPermissions {
		const observed = observe(found);
		originals.set(observed, found);
		return observed;
	}

	const permissionsOf = countsOnly
		? (secret: string) => permissionsOrAnonymous(source, secret)
		: (secret: string) => source.getPermissions(secret);

	return {
		countsOnly,
		getPermissions: (secret) => andThen(permissionsOf(secret), observeFound),
		isCurrent: (found) => source.isCurrent(originalOf(found)),
		whenChanged: (secret, found, onChange) => source.whenChanged(secret, originalOf(found), onChange),
	};
}

/** Returns a token's permissions, or the anonymous token's if the token is unknown. */
export function permissionsOrAnonymous<Found>(
	source: { readonly getPermissions: (secret: string) => MaybePromise<Found> },
	secret: string,
): MaybePromise<Found> {
	const fallBackToAnonymous = (error: unknown) => {
		if (errorCode(error) !== "ACL_NOT_FOUND") throw error;
		return source.getPermissions("");
	};

	try {
		const found = source.getPermissions(secret);
		return found instanceof Promise ? found.catch(fallBackToAnonymous) : found;
	} catch (error) {
		return fallBackToAnonymous(error);
	}
}
