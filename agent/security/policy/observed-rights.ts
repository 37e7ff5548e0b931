import type { Authorizer, Permission, Resource } from "./authorizer.ts";
import type { Rights, TreeDecisions } from "./rights.ts";
import type { TokenRights } from "./rights-source.ts";
import type { Decision } from "./rule-table.ts";
import type { Need } from "./smallest-policy.ts";
import type { UseLog } from "./use-log.ts";

/**
 * Returns a function that adds an observer to the rights of a token: what only the default policy allows is noted in the log. Every token gets
 * rights of its own, because lists are filtered once for all tokens that share them. The same rights get the same result for a minute; then
 * lists are filtered again, so that the log knows which uses continue.
 *
 * With `countsOnly`, refusals are noted, too, and then allowed, except those about access control itself.
 */
export function observer(uses: UseLog, countsOnly = false): <Found extends TokenRights>(found: Found) => Found {
	const Kind = countsOnly ? CountedRights : ObservedRights;
	let cache = new WeakMap<TokenRights, Map<string, TokenRights>>();
	let byToken = new WeakMap<Authorizer, Map<string, Authorizer>>();
	let { minute } = uses;
	return <Found extends TokenRights>(found: Found): Found => {
		if (uses.minute !== minute) {
			cache = new WeakMap();
			byToken = new WeakMap();
			({ minute } = uses);
		}
		// A list is filtered once for the same rights, so every address has its own ones.
		const { address } = uses;
		const present = cache.get(found)?.get(address);
		if (present !== undefined) return present as Found;
		const { rights, accessorId } = found;
		if (!isExplainable(rights)) return found;
		const observed = byToken.get(rights) ?? new Map<string, Authorizer>();
		byToken.set(rights, observed);
		const key = `${accessorId} ${address}`;
		const own = observed.get(key) ?? new Kind(rights, accessorId, uses);
		observed.set(key, own);
		const result = { ...found, rights: own };
		cache.set(found, (cache.get(found) ?? new Map()).set(address, result));
		return result;
	};
}

function isExplainable(rights: Authorizer): rights is Rights {
	return "findTree" in rights;
}

class ObservedRights implements Rights {
	readonly #rights: Rights;
	readonly #accessorId: string;
	readonly #uses: UseLog;

	constructor(rights: Rights, accessorId: string, uses: UseLog) {
		this.#rights = rights;
		this.#accessorId = accessorId;
		this.#uses = uses;
	}

	get defaultPolicy() {
		return this.#rights.defaultPolicy;
	}

	allows(permission: Permission, name: string): boolean {
		if (!this.#rights.allows(permission, name)) return false;
		if (this.#rights.find(permission.resource, name) === undefined) {
			this.note({ permission, name });
		}
		return true;
	}

	allowsTree(prefix: string): boolean {
		if (!this.#rights.allowsTree(prefix)) return false;
		if (this.#rights.findTree(prefix).base === undefined) {
			this.note({ permission: "tree", name: prefix });
		}
		return true;
	}

	allowsEvery(permission: Permission): boolean {
		return this.#rights.allowsEvery(permission) && this.allows(permission, "");
	}

	protected note(need: Need): void {
		this.#uses.note(this.#accessorId, need);
	}

	find(resource: Resource, name: string): Decision | undefined {
		return this.#rights.find(resource, name);
	}

	findNarrow(resource: Resource, name: string): Decision | undefined {
		return this.#rights.findNarrow(resource, name);
	}

	findTree(prefix: string): TreeDecisions {
		return this.#rights.findTree(prefix);
	}
}

/** Allows what the token may not do, and notes it. Access control itself stays protected, because a token that may change it can do everything. */
class CountedRights extends ObservedRights {
	override allows(permission: Permission, name: string): boolean {
		if (super.allows(permission, name)) return true;
		if (permission.resource === "acl") return false;
		this.note({ permission, name });
		return true;
	}

	override allowsTree(prefix: string): boolean {
		if (!super.allowsTree(prefix)) this.note({ permission: "tree", name: prefix });
		return true;
	}

	override allowsEvery(permission: Permission): boolean {
		return super.allowsEvery(permission) || this.allows(permission, "");
	}
}
