import { uuid } from "../../../../lib/env/index.ts";
import type { AclEndpoints, AclRoleInput } from "../../../endpoints/index.ts";
import type { AclRoleRecord } from "../../../state/index.ts";
import { isRoleName } from "../../policy/index.ts";
import type { AclContext } from "./context.ts";
import { aclInvalid } from "./errors.ts";
import { validateIdentities } from "./grants.ts";
import { isUuid, requireValidAclId } from "./ids.ts";
import { resolveRoleLinks, resolveRolePolicyIds } from "./links.ts";
import { requireWritten } from "./policies.ts";

/** Returns the endpoints for roles. */
export function roleEndpoints({
	server,
	tables,
	change,
	random,
}: AclContext): Pick<AclEndpoints, "role" | "roles" | "setRole" | "deleteRole"> {
	/** Validates the name and ID, and returns the role that the input replaces, or undefined for a new role. */
	function findPrevious({ id, name }: AclRoleInput): AclRoleRecord | undefined {
		if (name === "") throw aclInvalid("Invalid Role: no Name is set");
		if (!isRoleName(name)) {
			throw aclInvalid("Invalid Role: invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
		}

		const sameName = tables().roles.named(name).value;
		if (id === "") {
			if (sameName === undefined) return undefined;
			throw aclInvalid(`Invalid Role: A Role with Name ${JSON.stringify(name)} already exists`);
		}

		if (!isUuid(id)) throw aclInvalid("Role ID invalid UUID");
		const previous = tables().roles.get(id).value;
		if (previous === undefined) throw aclInvalid(`cannot find role ${id}`);
		if (sameName !== undefined && sameName.id !== previous.id) {
			throw aclInvalid(`Invalid Role: A role with name ${JSON.stringify(name)} already exists`);
		}
		return previous;
	}

	return {
		async role(reference, options) {
			if ("id" in reference) requireValidAclId(reference.id, "role");
			return server.read(options, (watchSet) => {
				const { roles } = tables();
				const { index, value } =
					"id" in reference ? roles.get(reference.id, watchSet) : roles.named(reference.name, watchSet);
				return { index, value: value === undefined ? undefined : resolveRoleLinks(tables(), value) };
			});
		},

		async roles({ policy }, options) {
			if (policy !== undefined) requireValidAclId(policy, "role");
			return server.read(options, (watchSet) => {
				const { index, value } = tables().roles.list(watchSet);
				const matching = value.filter(
					({ policies }) => policy === undefined || policies.includes(policy.toLowerCase()),
				);
				return { index, value: matching.map((role) => resolveRoleLinks(tables(), role)) };
			});
		},

		async setRole(role, options) {
			const id = findPrevious(role)?.id ?? uuid(random);
			const policies = resolveRolePolicyIds(tables(), role.policies);
			const isLocal = false;
			const content = { ...role, ...validateIdentities(role, "role", isLocal), id, policies };
			await change(options, { kind: "role-set", role: content });
			return resolveRoleLinks(tables(), requireWritten(tables().roles.get(id).value, "role"));
		},

		async deleteRole(id, options) {
			requireValidAclId(id, "role");
			if (tables().roles.get(id).value !== undefined) await change(options, { kind: "role-delete", id });
		},
	};
}
