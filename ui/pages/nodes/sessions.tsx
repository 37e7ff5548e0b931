import type { SessionLocks } from "../../../protocol/api/index.ts";
import { useLive } from "../../api/live.ts";
import { fetchJson } from "../../api/request.ts";
import { DestroySession, sessionTitle } from "../../components/destroy-session.tsx";
import { Section } from "../../components/page.tsx";
import { Name, Table } from "../../components/table.tsx";

type NodeSession = Omit<SessionLocks, "CreatedAt" | "ExpiresAt" | "Keys">;

/** Lists the sessions of a node, which may hold locks. */
export function Sessions({ node }: { readonly node: string }) {
	const path = `v1/session/node/${encodeURIComponent(node)}`;
	const { value: sessions = [] } = useLive((signal) => fetchJson<readonly NodeSession[]>(path, signal)).value;
	if (sessions.length === 0) return null;

	return (
		<Section title="Sessions">
			<Table
				label="Sessions"
				class="compact headless"
				rows={sessions}
				rowKey={({ ID }) => ID}
				columns={[
					{ label: "Session", width: 340, cell: (session) => <Name icon="locks" text={sessionTitle(session)} /> },
					{
						label: "Expiry",
						class: "below quiet",
						cell: ({ TTL }) => (TTL === "" ? "Does not expire" : `Expires after ${TTL} without renewal`),
					},
					{ label: "Actions", width: 156, class: "after end", cell: (session) => <DestroySession session={session} /> },
				]}
			/>
		</Section>
	);
}
