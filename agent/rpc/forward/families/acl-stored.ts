import type { AclEndpoints } from "../../../endpoints/index.ts";

/**
 * Wraps the leader's ACL endpoints for use on a follower, so that a write returns only after this follower has stored
 * it too. The caller can then use a new token here immediately. `untilStored` resolves when this server has stored all
 * changes up to an index.
 */
export function answerWhenStored(leader: AclEndpoints, untilStored: (index: number) => Promise<void>): AclEndpoints {
	async function stored<Result extends { readonly modifyIndex: number }>(write: Promise<Result>): Promise<Result> {
		const result = await write;
		await untilStored(result.modifyIndex);
		return result;
	}

	return {
		...leader,
		bootstrap: (...asked) => stored(leader.bootstrap(...asked)),
		setPolicy: (...asked) => stored(leader.setPolicy(...asked)),
		setRole: (...asked) => stored(leader.setRole(...asked)),
		setToken: (...asked) => stored(leader.setToken(...asked)),
		cloneToken: (...asked) => stored(leader.cloneToken(...asked)),
		login: (...asked) => stored(leader.login(...asked)),
	};
}
