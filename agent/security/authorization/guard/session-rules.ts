import type { SessionLocks } from "../../../endpoints/index.ts";
import type { SessionRecord } from "../../../state/index.ts";
import { keyRead, type Requester, sessionRead, sessionWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { shownList, withView } from "./shown.ts";

export const sessionRules: FamilyRules<"session"> = {
	create: { needs: (by, { node }) => by.require(sessionWrite, node) },
	destroy: { needs: requireSession },
	renew: { needs: requireSession },
	get: {
		shows: (by, result) =>
			result.value === undefined || mayRead(by)(result.value)
				? result
				: withView<SessionRecord | undefined>(by, result, { value: undefined, isPartial: true }),
	},
	list: { shows: (by, result) => shownList(by, result, mayRead(by)) },
	node: { shows: (by, result) => shownList(by, result, mayRead(by)) },
	locks: {
		shows: (by, result) => {
			const sessions = result.value.filter(({ node }) => by.may(sessionRead, node));
			const value = sessions.map((each) => withReadableKeys(by, each));
			const isPartial = sessions.length < result.value.length || value.some((each, at) => each !== sessions[at]);
			return withView(by, result, { value, isPartial });
		},
	},
	nodeChecksOf: { open: "it only reads a session that the caller already has" },
};

function withReadableKeys(by: Requester, session: SessionLocks): SessionLocks {
	const keys = session.keys.filter((key) => by.may(keyRead, key));
	return keys.length === session.keys.length ? session : { ...session, keys };
}

function mayRead(by: Requester): (session: SessionRecord) => boolean {
	return ({ node }) => by.may(sessionRead, node);
}

/** Requires `session:write` on the node that the session belongs to. An unknown session needs no permission. */
function requireSession(by: Requester, id: string): void {
	const session = by.deps.state.session(id).value;
	if (session !== undefined) by.require(sessionWrite, session.node);
}
