import { inSlices } from "../../../../lib/async/in-slices.ts";
import type { Steps } from "../../../../lib/async/steps.ts";
import { uuid } from "../../../../lib/env/index.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { AclEndpoints, AclPolicyInput } from "../../../endpoints/index.ts";
import type { AclPolicyRecord } from "../../../state/index.ts";
import { globalManagement, globalReadOnly, isPolicyName, parsePolicyInSteps } from "../../policy/index.ts";
import type { AclContext } from "./context.ts";
import { aclInvalid } from "./errors.ts";
import { isUuid, requireValidAclId } from "./ids.ts";

const builtinPolicies = [globalManagement, globalReadOnly];

/** Returns the endpoints for policies. */
export function policyEndpoints({
	server,
	tables,
	change,
	random,
}: AclContext): Pick<AclEndpoints, "policy" | "policies" | "setPolicy" | "deletePolicy"> {
	/** Validates the name and ID, and returns the policy that the input replaces, or undefined for a new policy. */
	function findPrevious({ id, name }: AclPolicyInput): AclPolicyRecord | undefined {
		if (name === "") throw aclInvalid("Invalid Policy: no Name is set");
		if (!isPolicyName(name)) {
			throw aclInvalid("Invalid Policy: invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
		}
		if (id !== "" && !isUuid(id)) throw aclInvalid("Policy ID invalid UUID");

		const sameName = tables().policies.named(name).value;
		if (id === "") {
			if (sameName === undefined) return undefined;
			throw aclInvalid(`Invalid Policy: A Policy with Name ${JSON.stringify(name)} already exists`);
		}

		const previous = tables().policies.get(id).value;
		if (previous === undefined) throw aclInvalid(`cannot find policy ${id}`);
		if (sameName !== undefined && sameName.id !== previous.id) {
			throw aclInvalid(`Invalid Policy: A policy with name ${JSON.stringify(name)} already exists`);
		}
		return previous;
	}

	return {
		async policy(reference, options) {
			if ("id" in reference) requireValidAclId(reference.id, "policy");
			return server.read(options, (watchSet) =>
				"id" in reference
					? tables().policies.get(reference.id, watchSet)
					: tables().policies.named(reference.name, watchSet),
			);
		},

		policies: (options) => server.read(options, (watchSet) => tables().policies.list(watchSet)),

		async setPolicy(policy, options) {
			// Parse the rules before checking the name. Parsing yields to the event loop, so in the other order another write
			// could take the name between the check and the change.
			const rulesError = await inSlices(findRulesError(policy.rules), nodeClock);
			const previous = findPrevious(policy);
			requireBuiltinUnchanged(policy, previous);
			if (rulesError !== undefined) throw aclInvalid(`Failed to parse ACL rules: ${rulesError}`);

			const id = previous?.id ?? uuid(random);
			await change(options, { kind: "policy-set", policy: { ...policy, id } });
			return requireWritten(tables().policies.get(id).value, "policy");
		},

		async deletePolicy(id, options) {
			requireValidAclId(id, "policy");
			const found = tables().policies.get(id).value;
			if (found === undefined) return;

			const name = builtinPolicies.find((each) => each.id === found.id)?.name;
			if (name !== undefined) throw aclInvalid(`Delete operation not permitted on the builtin ${name} policy`);
			await change(options, { kind: "policy-delete", id });
		},
	};
}

/** Returns the record that was just written. Fails if another client has deleted it in the meantime. */
export function requireWritten<Value>(record: Value | undefined, kind: string): Value {
	if (record === undefined) throw aclInvalid(`Failed to retrieve ${kind} after insertion`);
	return record;
}

function requireBuiltinUnchanged(policy: AclPolicyInput, previous: AclPolicyRecord | undefined): void {
	const name = builtinPolicies.find((each) => each.id === previous?.id)?.name;
	if (name === undefined) return;

	if (policy.datacenters.length > 0) {
		throw aclInvalid(`Changing the Datacenters of the builtin ${name} policy is not permitted`);
	}
	if (policy.rules !== previous?.rules) {
		throw aclInvalid(`Changing the Rules for the builtin ${name} policy is not permitted`);
	}
}

/** Returns why the rules are invalid, or undefined. */
function* findRulesError(rules: string): Steps<string | undefined> {
	try {
		yield* parsePolicyInSteps(rules, "rules");
		return undefined;
	} catch (error) {
		return errorMessage(error);
	}
}
