import type { Authorizer, Permission, Resource } from "./authorizer.ts";
import type { Permissions, TreeDecisions } from "./permissions.ts";
import type { TokenPermissions } from "./permissions-source.ts";
import type { Decision } from "./rule-table.ts";
import type { Need } from "./smallest-policy.ts";
import type { UseLog } from "./use-log.ts";

/**
 * Returns a function that wraps a token's permissions so that any access that is allowed only by the default policy is
 * recorded in `uses`. With `countsOnly`, denials are also recorded and then allowed, except for the `acl` resource.
 *
 * Filtered lists are cached by permissions object, and a cache hit checks, and so records, nothing. Each token
 * therefore gets its own wrapper, even if it has the same policies as another. Wrappers are also replaced every minute,
 * so that the log shows which uses are still occurring.
 */
export function createPermissionsObserver(
	uses: UseLog,
	countsOnly = false,
): <Found extends TokenPermissions>(found: Found) => Found {
	const Wrapper = countsOnly ? CountedPermissions : ObservedPermissions;
	// The wrapped lookup results, by original result and then by client address.
	let cache = new WeakMap<TokenPermissions, Map<string, TokenPermissions>>();
	// The wrappers, by the permissions that they wrap and then by token and client address.
	let wrappers = new WeakMap<Authorizer, Map<string, Authorizer>>();
	let { minute } = uses;

	return <Found extends TokenPermissions>(found: Found): Found => {
		if (uses.minute !== minute) {
			cache = new WeakMap();
			wrappers = new WeakMap();
			({ minute } = uses);
		}

		// Uses are recorded per client address, so each address needs its own wrapper too.
		const { address } = uses;
		const cached = cache.get(found)?.get(address);
		if (cached !== undefined) return cached as Found;

		const { permissions, accessorId } = found;
		if (!isCompiled(permissions)) return found;

		const byTokenAndAddress = wrappers.get(permissions) ?? new Map<string, Authorizer>();
		wrappers.set(permissions, byTokenAndAddress);
		const key = `${accessorId} ${address}`;
		const wrapper = byTokenAndAddress.get(key) ?? new Wrapper(permissions, accessorId, uses);
		byTokenAndAddress.set(key, wrapper);

		const result = { ...found, permissions: wrapper };
		cache.set(found, (cache.get(found) ?? new Map()).set(address, result));
		return result;
	};
}

/** Returns whether these are compiled policies, which can tell whether a rule or the default policy decided. */
function isCompiled(permissions: Authorizer): permissions is Permissions {
	return "findTree" in permissions;
}

/** Makes the same decisions as the permissions that it wraps, and records each access that no rule matches. */
class ObservedPermissions implements Permissions {
	readonly #permissions: Permissions;
	readonly #accessorId: string;
	readonly #uses: UseLog;

	constructor(permissions: Permissions, accessorId: string, uses: UseLog) {
		this.#permissions = permissions;
		this.#accessorId = accessorId;
		this.#uses = uses;
	}

	get defaultPolicy() {
		return this.#permissions.defaultPolicy;
	}

	allows(permission: Permission, name: string): boolean {
		if (!this.#permissions.allows(permission, name)) return false;
		if (this.#permissions.find(permission.resource, name) === undefined) {
			this.record({ permission, name });
		}
		return true;
	}

	allowsTree(prefix: string): boolean {
		if (!this.#permissions.allowsTree(prefix)) return false;
		if (this.#permissions.findTree(prefix).base === undefined) {
			this.record({ permission: "tree", name: prefix });
		}
		return true;
	}

	allowsEvery(permission: Permission): boolean {
		return this.#permissions.allowsEvery(permission) && this.allows(permission, "");
	}

	deniesInTree(prefix: string): boolean {
		return this.#permissions.deniesInTree(prefix);
	}

	protected record(need: Need): void {
		this.#uses.record(this.#accessorId, need);
	}

	find(resource: Resource, name: string): Decision | undefined {
		return this.#permissions.find(resource, name);
	}

	findTooNarrow(resource: Resource, name: string): Decision | undefined {
		return this.#permissions.findTooNarrow(resource, name);
	}

	findTree(prefix: string): TreeDecisions {
		return this.#permissions.findTree(prefix);
	}
}

/**
 * Allows and records what the token would be denied. The `acl` resource stays protected, because a token that can
 * change ACLs can do anything.
 */
class CountedPermissions extends ObservedPermissions {
	override allows(permission: Permission, name: string): boolean {
		if (super.allows(permission, name)) return true;
		if (permission.resource === "acl") return false;
		this.record({ permission, name });
		return true;
	}

	override allowsTree(prefix: string): boolean {
		if (!super.allowsTree(prefix)) this.record({ permission: "tree", name: prefix });
		return true;
	}

	override deniesInTree(): boolean {
		return false;
	}

	override allowsEvery(permission: Permission): boolean {
		return super.allowsEvery(permission) || this.allows(permission, "");
	}
}
