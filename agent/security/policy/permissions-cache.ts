import { type Steps, sharedSteps, withoutPause } from "../../../lib/async/steps.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import { type Granted, grantedPolicies, type PolicyText } from "./granted-policies.ts";
import { parsePolicyInSteps } from "./parse-policy.ts";
import { compileInSteps, type DefaultPolicy, type Permissions } from "./permissions.ts";
import type { Policy } from "./rule.ts";

/**
 * Compiles and caches the permissions of tokens. Tokens with the same policies get the same object, so that lists
 * filtered with it can be shared too. Policies are keyed by their text, so nothing has to be invalidated when a policy
 * changes.
 */
export class PermissionsCache {
	readonly #datacenter: string;
	readonly #defaultPolicy: DefaultPolicy;
	readonly #policies: BoundedMap<string, () => Steps<Policy>>;
	readonly #permissions: BoundedMap<string, () => Steps<Permissions>>;

	/** Keeps at most `countMax` policies and `countMax` policy sets, evicting the least recently used first. */
	constructor(options: {
		readonly datacenter: string;
		readonly defaultPolicy: DefaultPolicy;
		readonly countMax: number;
	}) {
		this.#datacenter = options.datacenter;
		this.#defaultPolicy = options.defaultPolicy;
		this.#policies = new BoundedMap({ entriesMax: options.countMax });
		this.#permissions = new BoundedMap({ entriesMax: options.countMax });
	}

	/**
	 * Returns the compiled permissions for a token's grants. Throws the error from `parsePolicy` if a stored policy
	 * cannot be parsed, because skipping that policy could drop a `deny` rule.
	 */
	getPermissions(granted: Granted): Permissions {
		return withoutPause(this.permissionsInSteps(granted));
	}

	/**
	 * Works like `getPermissions`, but yields regularly so that other work can run. Concurrent callers that need the same
	 * policy parse it only once.
	 */
	permissionsInSteps(granted: Granted): Steps<Permissions> {
		// The order of policies does not affect any decision, so sort them to get one cache key for each set.
		const texts = new Map(grantedPolicies(granted, this.#datacenter).map((text) => [cacheKey(text), text]));
		const keys = [...texts.keys()].sort();
		return getOrCompute(this.#permissions, JSON.stringify(keys), () => this.#compile(keys, texts));
	}

	*#compile(keys: readonly string[], texts: ReadonlyMap<string, PolicyText>): Steps<Permissions> {
		const policies: Policy[] = [];
		for (const key of keys) {
			const { name, rules } = texts.get(key) as PolicyText;
			policies.push(yield* getOrCompute(this.#policies, key, () => parsePolicyInSteps(rules, name)));
			if (policies.length % policiesPerStep === 0) yield;
		}
		return yield* compileInSteps(policies, this.#defaultPolicy);
	}
}

/**
 * Returns the cached computation for a key, and starts it if there is none. The computation may still be in progress.
 */
function getOrCompute<Value>(
	cache: BoundedMap<string, () => Steps<Value>>,
	key: string,
	compute: () => Steps<Value>,
): Steps<Value> {
	const steps = cache.peek(key) ?? sharedSteps(compute());
	cache.set(key, steps);
	return steps();
}

/** Number of policies to parse between yields. Parsing a large policy also yields by itself. */
const policiesPerStep = 16;

function cacheKey({ name, rules }: PolicyText): string {
	return JSON.stringify([name, rules]);
}
