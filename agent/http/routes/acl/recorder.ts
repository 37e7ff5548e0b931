import { DiscoError } from "../../../../lib/errors.ts";
import type { Authorizer, Need, Permission } from "../../../security/policy/index.ts";

/** Limits the names that are remembered for one permission. A request may ask about a million keys. */
const namesMax = 10_000;

/** Everything that a request asked about one permission. */
export interface Asked {
	readonly permission: Need["permission"];
	readonly shown: ReadonlySet<string>;
	readonly hidden: ReadonlySet<string>;
}

/** Answers like the rights of a token, and remembers the questions. */
export class PermissionRecorder implements Authorizer {
	readonly #permissions: Authorizer;
	readonly #asked = new Map<string, { permission: Need["permission"]; shown: Set<string>; hidden: Set<string> }>();
	/** Questions that were refused before. They are answered with yes, so that the request goes on to its next permission. */
	readonly #granted = new Set<string>();
	#last: Need | undefined;

	readonly #records: boolean;

	/** Without `records`, only the last question is remembered. */
	constructor(permissions: Authorizer, { records } = { records: true }) {
		this.#permissions = permissions;
		this.#records = records;
	}

	allows(permission: Permission, name: string): boolean {
		return this.#answer({ permission, name }, () => this.#permissions.allows(permission, name));
	}

	allowsTree(prefix: string): boolean {
		return this.#answer({ permission: "tree", name: prefix }, () => this.#permissions.allowsTree(prefix));
	}

	/** Returns the last question, which is the reason if the request was refused, and answers it with yes from now on. */
	grantLast(): Need | undefined {
		const need = this.#last;
		if (need === undefined || this.#granted.has(keyOf(need))) return undefined;
		this.#granted.add(keyOf(need));
		return need;
	}

	/** Returns the questions of the last run, without those that `grantLast` returned. */
	asked(): readonly Asked[] {
		return [...this.#asked.values()];
	}

	/** Forgets the questions before the request runs again. */
	restart(): void {
		this.#asked.clear();
		this.#last = undefined;
	}

	#answer(need: Need, ask: () => boolean): boolean {
		this.#last = need;
		if (this.#granted.has(keyOf(need))) return true;
		const isAllowed = ask();
		if (!this.#records) return isAllowed;
		const key = JSON.stringify(need.permission);
		const asked = this.#asked.get(key) ?? { permission: need.permission, shown: new Set(), hidden: new Set() };
		this.#asked.set(key, asked);
		if (asked.shown.size + asked.hidden.size >= namesMax) {
			throw new DiscoError(
				"ACL_EXPLAIN_TOO_LARGE",
				`the request needs permission for more than ${namesMax} names; explain one of them, as in key:read NAME`,
			);
		}
		(isAllowed ? asked.shown : asked.hidden).add(need.name);
		return isAllowed;
	}
}

function keyOf({ permission, name }: Need): string {
	return JSON.stringify([permission, name]);
}
