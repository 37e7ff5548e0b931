import { andThen, inSlices, type MaybeLater } from "../../../../lib/async/in-slices.ts";
import type { Steps } from "../../../../lib/async/steps.ts";
import type { Clock, Timer } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { type AclTables, WatchSet } from "../../../state/index.ts";
import type { FoundPermissions, ServerPermissions } from "./found-permissions.ts";

interface Waiting {
	/** Ends the wait if the token's current permissions differ from those that the request started with. */
	readonly compare: (present: FoundPermissions | undefined) => void;
}

/** Implements `ServerPermissions.whenChanged`. It watches the ACL tables only while requests are waiting. */
export function watchPermissions(parts: {
	readonly tables: () => AclTables;
	readonly permissionsOf: ServerPermissions["permissionsOf"];
	readonly clock: Clock;
}): ServerPermissions["whenChanged"] {
	const { tables, permissionsOf, clock } = parts;
	/** The waiting requests, grouped by secret so that each token is looked up only once. */
	const waiting = new Map<string, Set<Waiting>>();
	let isWatching = false;

	function watch(): void {
		if (isWatching || waiting.size === 0) return;
		isWatching = true;

		const watchSet = new WatchSet();
		const { policies, roles, tokens } = tables();
		for (const table of [policies, roles, tokens]) table.get("", watchSet);

		watchSet.wait(() => {
			isWatching = false;
			watch();
			void inSlices(notify(), clock);
		});
	}

	function* notify(): Steps<void> {
		for (const [secret, requests] of [...waiting]) {
			const present = presentPermissions(secret);
			for (const each of [...requests]) {
				if (requests.has(each)) void andThen(present, (found) => each.compare(found));
				yield;
			}
		}
	}

	/** Returns undefined if the token no longer exists. */
	function presentPermissions(secret: string): MaybeLater<FoundPermissions | undefined> {
		try {
			const found = permissionsOf(secret);
			return found instanceof Promise ? found.catch(noPermissions) : found;
		} catch (error) {
			return noPermissions(error);
		}
	}

	return (secret, { permissions, expiresMs }, onChange) => {
		let timer: Timer | undefined;
		const requests = waiting.get(secret) ?? new Set();
		const request: Waiting = {
			compare(present) {
				if (!requests.has(request)) return;
				if (present?.permissions === permissions) {
					lookAgainAt(present.expiresMs);
					return;
				}
				forget();
				onChange();
			},
		};

		const forget = () => {
			timer?.cancel();
			requests.delete(request);
			if (requests.size === 0 && waiting.get(secret) === requests) waiting.delete(secret);
		};

		const lookAgainAt = (timeMs: number) => {
			timer?.cancel();
			if (timeMs === Number.POSITIVE_INFINITY) return;
			timer = clock.after(timeMs - clock.nowMs(), () => void andThen(presentPermissions(secret), request.compare));
		};

		waiting.set(secret, requests.add(request));
		lookAgainAt(expiresMs);
		watch();
		return forget;
	};
}

function noPermissions(error: unknown): undefined {
	if (error instanceof DiscoError) return undefined;
	throw error;
}
