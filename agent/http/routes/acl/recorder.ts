import { DiscoError } from "../../../../lib/errors.ts";
import type { Authorizer, Need, Permission } from "../../../security/policy/index.ts";

/** Maximum number of names recorded per permission. A single request may check a million keys. */
const namesMax = 10_000;

/** The names for which a request checked one permission, split into allowed and denied names. */
export interface PermissionChecks {
	readonly permission: Need["permission"];
	readonly allowed: ReadonlySet<string>;
	readonly denied: ReadonlySet<string>;
}

/** An authorizer that delegates to a token's permissions and records every check. */
export class PermissionRecorder implements Authorizer {
	readonly #permissions: Authorizer;
	readonly #checksByPermission = new Map<
		string,
		{ permission: Need["permission"]; allowed: Set<string>; denied: Set<string> }
	>();
	/** Checks that were denied in an earlier run. They now pass, so that the request continues to its next check. */
	readonly #granted = new Set<string>();
	#lastCheck: Need | undefined;

	readonly #recordsAll: boolean;

	/** If `recordsAll` is false, only the last check is remembered. */
	constructor(permissions: Authorizer, { recordsAll } = { recordsAll: true }) {
		this.#permissions = permissions;
		this.#recordsAll = recordsAll;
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
		const need = this.#lastCheck;
		if (need === undefined || this.#granted.has(needKey(need))) return undefined;
		this.#granted.add(needKey(need));
		return need;
	}

	/** Returns the checks of the last run, except those that `grantLast` returned. */
	checks(): readonly PermissionChecks[] {
		return [...this.#checksByPermission.values()];
	}

	/** Clears the recorded checks before the request runs again. */
	restart(): void {
		this.#checksByPermission.clear();
		this.#lastCheck = undefined;
	}

	#check(need: Need, decide: () => boolean): boolean {
		this.#lastCheck = need;
		if (this.#granted.has(needKey(need))) return true;

		const isAllowed = decide();
		if (!this.#recordsAll) return isAllowed;

		const key = JSON.stringify(need.permission);
		const checks = this.#checksByPermission.get(key) ?? {
			permission: need.permission,
			allowed: new Set(),
			denied: new Set(),
		};
		this.#checksByPermission.set(key, checks);
		if (checks.allowed.size + checks.denied.size >= namesMax) {
			throw new DiscoError(
				"ACL_EXPLAIN_TOO_LARGE",
				`the request needs permission for more than ${namesMax} names; explain just one of them, for example key:read NAME`,
			);
		}

		(isAllowed ? checks.allowed : checks.denied).add(need.name);
		return isAllowed;
	}
}

function needKey({ permission, name }: Need): string {
	return JSON.stringify([permission, name]);
}
