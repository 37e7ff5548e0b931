import { nodeClock } from "../lib/node/clock.ts";
import { type AclClient, createAclClient } from "./acl.ts";
import { type AgentClient, createAgentClient } from "./agent.ts";
import { AgentReturn, reportingTo } from "./agent-return.ts";
import { type AgentsClient, createAgentsClient } from "./agents.ts";
import { withAnnouncements } from "./announcements.ts";
import { type AuthorityClient, createCaClient } from "./authority.ts";
import { type CatalogClient, createCatalogClient } from "./catalog.ts";
import { type Changes, createChanges } from "./changes.ts";
import { type CoordinateClient, createCoordinateClient } from "./coordinate.ts";
import { createDomainsClient, type DomainsClient } from "./domains.ts";
import { createEventClient, type EventClient } from "./event.ts";
import { createHealthClient, type HealthClient } from "./health.ts";
import { withStartWait } from "./http/await-start.ts";
import { createRequester, type Requester } from "./http/request.ts";
import { withRetries } from "./http/retrying.ts";
import { createKvClient } from "./kv.ts";
import { createKvChangesClient, type KvChangesClient } from "./kv-changes.ts";
import { type KvValuesClient, withValueHelpers } from "./kv-values.ts";
import { createLocks, type Locks } from "./locks.ts";
import { createMembershipClient, type MembershipClient } from "./membership.ts";
import { createOperatorClient, type OperatorClient } from "./operator.ts";
import type { ClientOptions } from "./options.ts";
import { createPreparedQueryClient, type PreparedQueryClient } from "./prepared-query.ts";
import { createSessionClient, type SessionClient } from "./session.ts";
import { createSnapshotClient, type SnapshotClient } from "./snapshot.ts";
import { createStatusClient, type StatusClient } from "./status.ts";
import { createSummariesClient, type SummariesClient } from "./summaries.ts";
import { createTimelineClient, type TimelineClient } from "./timeline.ts";
import { type ConsumersClient, createConsumersClient } from "./tools.ts";
import { createTxnClient, type TxnClient } from "./txn.ts";

/** The HTTP API of an agent, with one field for each part of the API. Use `request` for any other endpoint. */
export interface Client extends Requester, Locks {
	/** @internal Set for a long-running tool, whose watches share it. */
	readonly agentReturn?: AgentReturn | undefined;
	readonly changes: Changes;
	readonly acl: AclClient;
	readonly agent: AgentClient;
	readonly agents: AgentsClient;
	readonly authority: AuthorityClient;
	readonly catalog: CatalogClient;
	readonly health: HealthClient;
	readonly kv: KvValuesClient & KvChangesClient;
	readonly consumers: ConsumersClient;
	readonly coordinate: CoordinateClient;
	readonly domains: DomainsClient;
	readonly event: EventClient;
	readonly membership: MembershipClient;
	readonly operator: OperatorClient;
	readonly preparedQuery: PreparedQueryClient;
	readonly session: SessionClient;
	readonly snapshot: SnapshotClient;
	readonly status: StatusClient;
	readonly summaries: SummariesClient;
	readonly timeline: TimelineClient;
	readonly txn: TxnClient;
}

/**
 * Creates a client for the agent at `options.address`. It opens connections on demand; `close()` closes them.
 *
 * A call can fail with `AGENT_UNREACHABLE` or `REQUEST_TIMEOUT` (both can be retried), `REQUEST_ABORTED`, `TLS_FAILED`,
 * `TLS_FILE_UNREADABLE`, `ANSWER_INVALID`, `ANSWER_TOO_LARGE`, or `HTTP_STATUS` (an `HttpStatusError` with the status
 * and body).
 *
 * This function itself can fail with `ADDRESS_INVALID`, `TOKEN_FILE_UNREADABLE` or `TOKEN_INVALID`.
 */
export function createClient(options: ClientOptions = {}): Client {
	const { startWaitMs = 0 } = options;
	const direct = createRequester(options);
	const base = startWaitMs > 0 ? withStartWait(direct, startWaitMs, nodeClock) : direct;
	const agentReturn = options.tool && new AgentReturn(base, nodeClock);
	const announcing =
		options.tool && agentReturn ? withAnnouncements(reportingTo(agentReturn, base), options.tool, agentReturn) : base;
	const requester = options.retry === undefined ? announcing : withRetries(announcing, options.retry);

	const kv = createKvClient(requester);
	const event = createEventClient(requester);
	const session = createSessionClient(requester);

	return {
		...requester,
		...createLocks({ kv, session }),
		agentReturn,
		changes: createChanges(requester, event),
		acl: createAclClient(requester),
		agent: createAgentClient(requester),
		agents: createAgentsClient(requester),
		authority: createCaClient(requester),
		catalog: createCatalogClient(requester),
		health: createHealthClient(requester),
		kv: { ...withValueHelpers(kv), ...createKvChangesClient(requester) },
		consumers: createConsumersClient(requester),
		coordinate: createCoordinateClient(requester),
		domains: createDomainsClient(requester),
		event,
		membership: createMembershipClient(requester),
		operator: createOperatorClient(requester),
		preparedQuery: createPreparedQueryClient(requester),
		session,
		snapshot: createSnapshotClient(requester),
		status: createStatusClient(requester),
		summaries: createSummariesClient(requester),
		timeline: createTimelineClient(requester),
		txn: createTxnClient(requester),
	};
}
