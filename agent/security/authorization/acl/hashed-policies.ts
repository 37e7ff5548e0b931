import { inSlices } from "../../../../lib/async/in-slices.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { AclEndpoints } from "../../../endpoints/index.ts";
import { hashPolicies } from "../../policy/index.ts";

type Policies = Parameters<typeof hashPolicies>[0];

/** Resolves with a value after the hashes of its policies were computed in slices, so that `policyHash` does not block. */
async function withHashes<Value>(value: Promise<Value>, policiesOf: (value: Value) => Policies): Promise<Value> {
	const resolved = await value;
	await inSlices(hashPolicies(policiesOf(resolved)), nodeClock);
	return resolved;
}

/** Returns the endpoints whose answers contain policies, for callers that show their hashes. */
export function hashingPolicies(
	acl: AclEndpoints,
): Pick<AclEndpoints, "policy" | "policies" | "setPolicy" | "expandedToken"> {
	return {
		policy: (...call) => withHashes(acl.policy(...call), ({ value }) => (value === undefined ? [] : [value])),
		policies: (...call) => withHashes(acl.policies(...call), ({ value }) => value),
		setPolicy: (...call) => withHashes(acl.setPolicy(...call), (policy) => [policy]),
		expandedToken: (...call) => withHashes(acl.expandedToken(...call), ({ value }) => value?.policies ?? []),
	};
}
