import type { Clock, Network } from "../../../lib/env/index.ts";
import type { Endpoints } from "../../endpoints/index.ts";
import type { Caller } from "./caller.ts";
import { aclClient } from "./families/acl-client.ts";
import { agentsClient } from "./families/agents.ts";
import { caClient } from "./families/ca.ts";
import { catalogClient } from "./families/catalog.ts";
import { coordinateClient } from "./families/coordinate.ts";
import { enrollmentClient } from "./families/enrollment.ts";
import { healthClient } from "./families/health.ts";
import { internalClient } from "./families/internal.ts";
import { kvClient } from "./families/kv.ts";
import { operatorClient } from "./families/operator.ts";
import { queryClient } from "./families/query.ts";
import { sessionClient } from "./families/session.ts";
import { snapshotClient } from "./families/snapshot.ts";
import { statusClient } from "./families/status.ts";
import { timelineClient } from "./families/timeline.ts";
import { toolsClient } from "./families/tools.ts";
import { txnClient } from "./families/txn.ts";

/**
 * All groups of endpoints (catalog, KV and so on) that are called over RPC. User events are not included, because they
 * travel by gossip.
 */
export type RemoteEndpoints = Required<Omit<Endpoints, "event">>;

/** Returns endpoints that send every call to a server through `caller`. */
export function remoteEndpoints(
	caller: Caller,
	{ network, clock }: { readonly network: Network; readonly clock: Clock },
): RemoteEndpoints {
	return {
		catalog: catalogClient(caller),
		health: healthClient(caller),
		kv: kvClient(caller),
		status: statusClient(caller),
		session: sessionClient(caller),
		txn: txnClient(caller),
		query: queryClient(caller),
		coordinate: coordinateClient(caller),
		operator: operatorClient(caller),
		internal: internalClient(caller),
		authority: caClient(caller),
		agents: agentsClient(caller),
		timeline: timelineClient(caller),
		tools: toolsClient(caller),
		enrollment: enrollmentClient(caller),
		acl: aclClient(caller),
		snapshot: snapshotClient({ network, clock, datacenter: caller.datacenter, address: () => caller.address() }),
	};
}
