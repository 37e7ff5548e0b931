import { type Steps, sharedSteps, withoutPause } from "../../../lib/async/steps.ts";
import { blake2b256, blake2b256InSteps } from "../../../lib/checksum/index.ts";

/** The fields that a policy's hash covers. The types below do the same for roles and tokens. */
interface HashedPolicy {
	readonly name: string;
	readonly description: string;
	readonly rules: string;
	readonly datacenters: readonly string[];
}

interface HashedGrants {
	/** The IDs of the linked policies. */
	readonly policies: readonly string[];
	readonly serviceIdentities: readonly { readonly service: string; readonly datacenters: readonly string[] }[];
	readonly nodeIdentities: readonly { readonly node: string; readonly datacenter: string }[];
	readonly templatedPolicies: readonly {
		readonly template: string;
		readonly name: string;
		readonly datacenters: readonly string[];
	}[];
}

interface HashedRole extends HashedGrants {
	readonly name: string;
	readonly description: string;
}

interface HashedToken extends HashedGrants {
	readonly description: string;
	readonly local: boolean;
	/** The IDs of the linked roles. */
	readonly roles: readonly string[];
}

/**
 * Returns the hash of a policy, as used by the API and by replication. It matches Consul's, because clients compare it
 * to detect changes.
 */
export function policyHash(policy: HashedPolicy): Uint8Array {
	return withoutPause(policyHashInSteps(policy));
}

/**
 * Computes and caches the hashes of policies, yielding regularly so that other work can run. Later calls of
 * `policyHash` for the same objects return immediately.
 */
export function* hashPolicies(policies: readonly HashedPolicy[]): Steps<void> {
	for (const [at, policy] of policies.entries()) {
		if (at % policiesPerStep === policiesPerStep - 1) yield;
		yield* policyHashInSteps(policy);
	}
}

/** Number of policies to hash between yields. Hashing a long policy also yields by itself. */
const policiesPerStep = 16;

/** Hashes a policy incrementally. Concurrent callers share one computation. */
function policyHashInSteps(policy: HashedPolicy): Steps<Uint8Array> {
	const steps =
		policyHashes.get(policy) ??
		sharedSteps(
			blake2b256InSteps(concatToBytes([policy.name, policy.description, policy.rules, ...policy.datacenters])),
		);
	policyHashes.set(policy, steps);
	return steps();
}

/** Caches the hashes, because rules can be long and client agents request each token's policies repeatedly. */
const policyHashes = new WeakMap<HashedPolicy, () => Steps<Uint8Array>>();

/** Works like `policyHash`, for a role. */
export function roleHash(role: HashedRole): Uint8Array {
	return hashStrings([role.name, role.description, ...role.policies, ...identityStrings(role)]);
}

/** Works like `policyHash`, for a token. The hash does not cover the secret. */
export function tokenHash(token: HashedToken): Uint8Array {
	const scope = token.local ? "local" : "global";
	return hashStrings([token.description, scope, ...token.policies, ...token.roles, ...identityStrings(token)]);
}

function identityStrings(grants: HashedGrants): readonly string[] {
	return [
		...grants.serviceIdentities.flatMap(({ service, datacenters }) => [service, ...datacenters]),
		...grants.nodeIdentities.flatMap(({ node, datacenter }) => [node, datacenter]),
		...grants.templatedPolicies.flatMap(({ template, name, datacenters }) => [template, name, ...datacenters]),
	];
}

function hashStrings(texts: readonly string[]): Uint8Array {
	return blake2b256(concatToBytes(texts));
}

function concatToBytes(texts: readonly string[]): Uint8Array {
	return new TextEncoder().encode(texts.join(""));
}
