import type { AclEndpoints } from "../../../endpoints/index.ts";

/**
 * Wraps the leader's ACL endpoints for use on a follower, so that a write returns only after this follower has stored
 * it too. The caller can then use a new token here immediately. `untilStored` resolves when this server has stored all
 * changes up to an index.
 */
export function waitForLocalAclWrites(
	leader: AclEndpoints,
	untilStored: (index: number) => Promise<void>,
): AclEndpoints {
	async function waitUntilStored<Result extends { readonly modifyIndex: number }>(
		write: Promise<Result>,
	): Promise<Result> {
		const result = await write;
		await untilStored(result.modifyIndex);
		return result;
	}

	return {
		...leader,
		bootstrap: (...args) => waitUntilStored(leader.bootstrap(...args)),
		setPolicy: (...args) => waitUntilStored(leader.setPolicy(...args)),
		setRole: (...args) => waitUntilStored(leader.setRole(...args)),
		setToken: (...args) => waitUntilStored(leader.setToken(...args)),
		cloneToken: (...args) => waitUntilStored(leader.cloneToken(...args)),
		login: (...args) => waitUntilStored(leader.login(...args)),
	};
}
