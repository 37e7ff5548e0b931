import { DiscoError } from "../../../../lib/errors.ts";
import type { Authorizer, Need, Permission } from "../../../security/policy/index.ts";

/** Maximum number of names recorded per permission. A single request may check a million keys. */
const namesMax = 10_000;

/** The names for which a request checked one permission, split into allowed and denied names. */
export interface PermissionChecks {
	readonly permission: Need["permission"];
	readonly shown: ReadonlySet<string>;
	readonly hidden: ReadonlySet<string>;
}

/** An authorizer that delegates to a token's permissions and records every check. */
export class PermissionRecorder implements Authorizer {
	readonly #permissions: Authorizer;
	readonly #asked = new Map<string, { permission: Need["permission"]; shown: Set<string>; hidden: Set<string> }>();
	/** Checks that were denied in an earlier run. They now pass, so that the request continues to its next check. */
	readonly #granted = new Set<string>();
	#last: Need | undefined;

	readonly #records: boolean;

	/** If `recordsAll` is false, only the last check is remembered. */
	constructor(permissions: Authorizer, { records } = { records: true }) {
		this.#permissions = permissions;
		this.#records = records;
	}

	allows(permission: Permission, name: string): boolean {
		return this.#check({ permission, name }, () => this.#permissions.allows(permission, name));
	}

	allowsTree(prefix: string): boolean {
		return this.#check({ permission: "tree", name: prefix }, () => this.#permissions.allowsTree(prefix));
	}

	/**
	 * Returns the last check and lets it pass from now on. Call this after a request was denied, because the last check
	 * is then the one that failed. Returns undefined if there was no check, or if it has already been granted.
	 */
	grantLast(): Need | undefined {
		const need = this.#last;
		if (need === undefined || this.#granted.has(needKey(need))) return undefined;
		this.#granted.add(needKey(need));
		return need;
	}

	/** Returns the checks of the last run, except those that `grantLast` returned. */
	asked(): readonly PermissionChecks[] {
		return [...this.#asked.values()];
	}

	/** Clears the recorded checks before the request runs again. */
	restart(): void {
		this.#asked.clear();
		this.#last = undefined;
	}

	#check(need: Need, decide: () => boolean): boolean {
		this.#last = need;
		if (this.#granted.has(needKey(need))) return true;

		const isAllowed = decide();
		if (!this.#records) return isAllowed;

		const key = JSON.stringify(need.permission);
		const asked = this.#asked.get(key) ?? { permission: need.permission, shown: new Set(), hidden: new Set() };
		this.#asked.set(key, asked);
		if (asked.shown.size + asked.hidden.size >= namesMax) {
			throw new DiscoError(
				"ACL_EXPLAIN_TOO_LARGE",
				`the request needs permission for more than ${namesMax} names; explain just one of them, for example key:read NAME`,
			);
		}

		(isAllowed ? asked.shown : asked.hidden).add(need.name);
		return isAllowed;
	}
}

function needKey({ permission, name }: Need): string {
	return JSON.stringify([permission, name]);
}
