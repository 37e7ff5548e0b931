import { formatPermission } from "./explain-needs.ts";
import type { Need } from "./smallest-policy.ts";

/** The permissions that a token has used although no rule grants them, because the default policy allowed them. */
export interface TokenUses {
	readonly accessorId: string;
	/** The address of the machine that sent the requests, or an empty string if it was not recorded. */
	readonly address: string;
	readonly uses: readonly PermissionUse[];
}

/** The names (of keys, services and so on) for which one permission was used. */
export interface PermissionUse {
	/** The permission's name, such as `key:write`. */
	readonly permission: string;
	readonly names: readonly string[];
	/** Whether older names were dropped. Only the most recent names are kept. */
	readonly hasMore: boolean;
	/** Seconds since the last use of each name, in the order of `names`. */
	readonly ages: readonly number[];
}

/** Maximum number of combinations of token and client address. Uses by additional ones are not recorded. */
const tokensMax = 1_000;
/** Maximum number of names for one permission of one token. */
const namesMax = 1_000;
/** Maximum number of names across all tokens. Each permission still keeps at least its most recent name. */
const allNamesMax = 50_000;

interface Entry extends Pick<TokenUses, "accessorId" | "address"> {
	/** The uses, by permission name. `names` maps each name to the time of its last use, least recently used first. */
	readonly permissions: Map<string, { readonly names: Map<string, number>; hasMore: boolean }>;
}

/**
 * Records which permissions tokens use without having a rule for them, so that disco can suggest the policies that they
 * need before the default policy becomes `deny`. The log is limited in size, and is kept only in memory.
 */
export class UseLog {
	/** Keyed by accessor ID and address. */
	readonly #tokens = new Map<string, Entry>();
	readonly #getAddress: () => string;
	readonly #nowMs: () => number;
	#nameCount = 0;
	#version = 0;
	#recordedCount = 0;

	/** `getAddress` returns the client address of the current request, and `nowMs` reads a monotonic clock. */
	constructor(getAddress: () => string = () => "", nowMs: () => number = () => 0) {
		this.#getAddress = getAddress;
		this.#nowMs = nowMs;
	}

	/** The address of the current request, or an empty string if it is not recorded. */
	get address(): string {
		return this.#getAddress();
	}

	/**
	 * The current minute. When it changes, callers discard their cached decisions, so that ongoing uses are recorded
	 * again.
	 */
	get minute(): number {
		return Math.floor(this.#nowMs() / 60_000);
	}

	/** Increases whenever a new name is recorded for a permission that has not dropped any names yet. */
	get version(): number {
		return this.#version;
	}

	/** The number of uses that this agent has observed itself, as opposed to those merged from other agents. */
	get recordedCount(): number {
		return this.#recordedCount;
	}

	record(accessorId: string, { permission, name }: Need): void {
		this.#recordedCount++;
		this.#add({ accessorId, address: this.#getAddress() }, formatPermission(permission), name, this.#nowMs());
	}

	/** Adds the uses that another agent has observed. */
	merge(reported: readonly TokenUses[]): void {
		const nowMs = this.#nowMs();
		for (const { uses, ...origin } of reported) {
			for (const { permission, names, hasMore, ages } of uses) {
				for (const [at, name] of names.entries()) this.#add(origin, permission, name, nowMs - (ages[at] ?? 0) * 1_000);
				const use = this.#tokens.get(entryKey(origin))?.permissions.get(permission);
				if (hasMore && use !== undefined) use.hasMore = true;
			}
		}
	}

	list(): readonly TokenUses[] {
		const nowMs = this.#nowMs();
		return [...this.#tokens.values()].map(({ accessorId, address, permissions }) => ({
			accessorId,
			address,
			uses: [...permissions].map(([permission, { names, hasMore }]) => ({
				permission,
				names: [...names.keys()],
				hasMore,
				ages: [...names.values()].map((lastMs) => Math.ceil((nowMs - lastMs) / 1_000)),
			})),
		}));
	}

	#add({ accessorId, address }: Omit<Entry, "permissions">, permission: string, name: string, lastMs: number): void {
		const key = entryKey({ accessorId, address });
		let entry = this.#tokens.get(key);
		if (entry === undefined) {
			if (this.#tokens.size >= tokensMax) return;
			entry = { accessorId, address, permissions: new Map() };
			this.#tokens.set(key, entry);
		}

		const { permissions } = entry;
		let use = permissions.get(permission);
		if (use === undefined) {
			use = { names: new Map(), hasMore: false };
			permissions.set(permission, use);
		}

		const { names } = use;
		const previousMs = names.get(name);
		if (previousMs !== undefined) {
			if (previousMs >= lastMs) return;
			// Insert the name again, which moves it to the end as the most recently used.
			names.delete(name);
			names.set(name, lastMs);
			return;
		}

		if (!use.hasMore) this.#version++;

		// If a limit has been reached, drop the least recently used name, which may be the new one.
		const [oldest] = names;
		const isFull = names.size >= namesMax || this.#nameCount >= allNamesMax;
		if (oldest !== undefined && isFull) {
			const [oldestName, oldestMs] = oldest;
			use.hasMore = true;
			if (oldestMs > lastMs) return;
			names.delete(oldestName);
			this.#nameCount--;
		}

		names.set(name, lastMs);
		this.#nameCount++;
	}
}

function entryKey({ accessorId, address }: Omit<Entry, "permissions">): string {
	return `${accessorId} ${address}`;
}
