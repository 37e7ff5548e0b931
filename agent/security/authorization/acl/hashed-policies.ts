import { inSlices } from "../../../../lib/async/in-slices.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { AclEndpoints } from "../../../endpoints/index.ts";
import { hashPolicies } from "../../policy/index.ts";

type Policies = Parameters<typeof hashPolicies>[0];

/**
 * Waits for a value, then precomputes the hashes of its policies in time slices, so that `policyHash` does not block
 * the event loop.
 */
async function withHashes<Value>(value: Promise<Value>, getPolicies: (value: Value) => Policies): Promise<Value> {
	const resolved = await value;
	await inSlices(hashPolicies(getPolicies(resolved)), nodeClock);
	return resolved;
}

/** Wraps the endpoints whose results contain policies, for callers that display the policies' hashes. */
export function withPolicyHashes(
	acl: AclEndpoints,
): Pick<AclEndpoints, "policy" | "policies" | "setPolicy" | "expandedToken"> {
	return {
		policy: (...call) => withHashes(acl.policy(...call), ({ value }) => (value === undefined ? [] : [value])),
		policies: (...call) => withHashes(acl.policies(...call), ({ value }) => value),
		setPolicy: (...call) => withHashes(acl.setPolicy(...call), (policy) => [policy]),
		expandedToken: (...call) => withHashes(acl.expandedToken(...call), ({ value }) => value?.policies ?? []),
	};
}
