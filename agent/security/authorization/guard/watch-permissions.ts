import { andThen, inSlices, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import type { Steps } from "../../../../lib/async/steps.ts";
import type { Clock, Timer } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { type AclTables, WatchSet } from "../../../state/index.ts";
import type { FoundPermissions, ServerPermissions } from "./found-permissions.ts";

/** A blocking request that must be notified when its token's permissions change. */
interface Waiter {
	/** Ends the wait if the token's current permissions differ from those that the request started with. */
	readonly compare: (current: FoundPermissions | undefined) => void;
}

/**
 * Returns a function that calls back once when a token's permissions change or the token expires
 * (`ServerPermissions.whenChanged`). It watches the ACL tables only while requests are waiting.
 */
export function watchPermissions(deps: {
	readonly tables: () => AclTables;
	readonly getPermissions: ServerPermissions["getPermissions"];
	readonly clock: Clock;
}): ServerPermissions["whenChanged"] {
	const { tables, getPermissions, clock } = deps;
	/** The waiting requests, grouped by secret so that each token is looked up only once. */
	const waiting = new Map<string, Set<Waiter>>();
	let isWatching = false;

	function watch(): void {
		if (isWatching || waiting.size === 0) return;
		isWatching = true;

		const watchSet = new WatchSet();
		const { policies, roles, tokens } = tables();
		// The result is not used: any read subscribes `watchSet` to changes in the table.
		for (const table of [policies, roles, tokens]) table.get("", watchSet);

		watchSet.wait(() => {
			isWatching = false;
			watch();
			void inSlices(recheckWaiters(), clock);
		});
	}

	// Looks up the token of each waiting request again, and lets the request compare the permissions.
	function* recheckWaiters(): Steps<void> {
		for (const [secret, requests] of [...waiting]) {
			const current = currentPermissions(secret);
			for (const each of [...requests]) {
				if (requests.has(each)) void andThen(current, (found) => each.compare(found));
				yield;
			}
		}
	}

	/** Returns undefined if the token no longer exists. */
	function currentPermissions(secret: string): MaybePromise<FoundPermissions | undefined> {
		try {
			const found = getPermissions(secret);
			return found instanceof Promise ? found.catch(ignoreLookupError) : found;
		} catch (error) {
			return ignoreLookupError(error);
		}
	}

	return (secret, { permissions, expiresMs }, onChange) => {
		let timer: Timer | undefined;
		const requests = waiting.get(secret) ?? new Set();
		const request: Waiter = {
			compare(current) {
				if (!requests.has(request)) return;
				if (current?.permissions === permissions) {
					recheckAt(current.expiresMs);
					return;
				}
				unsubscribe();
				onChange();
			},
		};

		const unsubscribe = () => {
			timer?.cancel();
			requests.delete(request);
			if (requests.size === 0 && waiting.get(secret) === requests) waiting.delete(secret);
		};

		// Schedules another lookup for when the permissions expire, because expiry does not change the tables.
		const recheckAt = (timeMs: number) => {
			timer?.cancel();
			if (timeMs === Number.POSITIVE_INFINITY) return;
			timer = clock.after(timeMs - clock.nowMs(), () => void andThen(currentPermissions(secret), request.compare));
		};

		waiting.set(secret, requests.add(request));
		recheckAt(expiresMs);
		watch();
		return unsubscribe;
	};
}

/** Turns a failed token lookup into undefined, and rethrows unexpected errors. */
function ignoreLookupError(error: unknown): undefined {
	if (error instanceof DiscoError) return undefined;
	throw error;
}
