import type { SessionLocks } from "../../../endpoints/index.ts";
import type { SessionRecord } from "../../../state/index.ts";
import { filterReadable, withView } from "./filter-results.ts";
import { keyRead, type Requester, sessionRead, sessionWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/**
 * The authorization rule for each session endpoint. Session permissions are granted by the name of the session's node.
 */
export const sessionRules: FamilyRules<"session"> = {
	create: { authorize: (requester, { node }) => requester.require(sessionWrite, node) },
	destroy: { authorize: requireSession },
	renew: { authorize: requireSession },
	get: {
		redact: (requester, result) =>
			result.value === undefined || mayReadSession(requester)(result.value)
				? result
				: withView<SessionRecord | undefined>(requester, result, { value: undefined, isPartial: true }),
	},
	list: { redact: (requester, result) => filterReadable(requester, result, mayReadSession(requester)) },
	node: { redact: (requester, result) => filterReadable(requester, result, mayReadSession(requester)) },
	locks: {
		redact: (requester, result) => {
			const sessions = result.value.filter(({ node }) => requester.may(sessionRead, node));
			const value = sessions.map((each) => withReadableKeys(requester, each));
			const isPartial = sessions.length < result.value.length || value.some((each, at) => each !== sessions[at]);
			return withView(requester, result, { value, isPartial });
		},
	},
	nodeChecksOf: { exemptBecause: "it only reads a session that the caller already has" },
};

/** Removes the locked keys that the requester may not read. */
function withReadableKeys(requester: Requester, session: SessionLocks): SessionLocks {
	const keys = session.keys.filter((key) => requester.may(keyRead, key));
	return keys.length === session.keys.length ? session : { ...session, keys };
}

function mayReadSession(requester: Requester): (session: SessionRecord) => boolean {
	return ({ node }) => requester.may(sessionRead, node);
}

/** Requires `session:write` on the node that the session belongs to. An unknown session needs no permission. */
function requireSession(requester: Requester, id: string): void {
	const session = requester.deps.state.session(id).value;
	if (session !== undefined) requester.require(sessionWrite, session.node);
}
