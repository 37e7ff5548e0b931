import type { Logger } from "../../../../lib/log/index.ts";
import type { ClusterStage } from "../../../../protocol/api/index.ts";
import type { FollowReport } from "../../../endpoints/index.ts";
import { changeIdentity, type Identity } from "../../identity/index.ts";
import type { RpcTls } from "../rpc-tls.ts";

/** Moves an agent through the stages in which a cluster without TLS and ACLs is secured (see `ClusterStage`). */
export interface StageFollower {
	/** Returns what the agent reports to the leader. */
	report(): Pick<FollowReport, "stage" | "plainPeers">;
	/**
	 * Applies a stage's settings and stores the stage, so that they also apply after a restart. Resolves once no
	 * connection uses the previous settings. Does nothing if the cluster was secure from the start.
	 */
	enter(stage: ClusterStage | undefined): Promise<void>;
}

export function followStage(
	{ kind, stage: initialStage }: Identity,
	parts: {
		readonly dataDir: string;
		/** Makes the agent use the changed identity. */
		readonly onChanged: () => Promise<void>;
		readonly connections: Pick<RpcTls, "whenOldConnectionsClosed" | "plainPeers">;
		readonly logger: Logger;
	},
): StageFollower {
	const { dataDir, onChanged, connections, logger } = parts;
	let current = initialStage;

	return {
		report: () => ({
			...(current === undefined ? {} : { stage: current }),
			// In the stage `used`, agents send with TLS but still accept plain connections. The next stage rejects those, so
			// the leader must know which agents still make them.
			...(kind === "server" && current === "used" ? { plainPeers: connections.plainPeers() } : {}),
		}),
		async enter(stage) {
			if (stage === undefined || stage === current) return;

			await changeIdentity(dataDir, (identity) => ({ ...identity, stage }));
			await onChanged();
			await connections.whenOldConnectionsClosed();

			current = stage;
			logger.info("this agent has moved to the cluster's new stage", { stage });
		},
	};
}
