/// <reference types="node" preserve="true" />
/** A typed client library for the HTTP API of a disco or Consul agent. */

export { DiscoError } from "../lib/errors.ts";
export type * from "../protocol/api/index.ts";
// These types are also named after their endpoint, `/v1/disco/verdict`.
export type { ClusterStatus as Verdict, StatusOverview as VerdictOverview } from "../protocol/api/index.ts";
export type {
	AclAuthMethodRequest,
	AclBindingRuleRequest,
	AclClient,
	AclPolicyRequest,
	AclRoleRequest,
	AclTokenFilter,
	AclTokenRequest,
} from "./acl.ts";
export { type AgentAddress, defaultAddress, parseAgentAddress } from "./address.ts";
export type {
	AgentCertificate,
	AgentClient,
	AgentReachability,
	AgentSelf,
	AgentServiceHealth,
	AgentTokenName,
	AgentVersion,
	LogLevels,
	MemberReachability,
} from "./agent.ts";
export type { AgentMetrics, SampledMetric } from "./agent-metrics.ts";
export type { AgentsClient } from "./agents.ts";
export type { AuthorityClient, AuthorityRoot, AuthorityRoots, ServiceCertificate } from "./authority.ts";
export type { CatalogClient, CatalogNode, CatalogNodeServices } from "./catalog.ts";
export type { Change, Changes, ChangesOptions } from "./changes.ts";
export { type Client, createClient } from "./client.ts";
export type {
	CoordinateClient,
	DatacenterCoordinates,
	NodeCoordinateUpdate,
} from "./coordinate.ts";
export type { DomainsClient, DomainsOptions } from "./domains.ts";
export { clientOptionsFromEnvironment, parseBasicAuth } from "./environment.ts";
export { type ClientError, type ClientErrorCode, HttpStatusError, isClientError, isHttpStatus } from "./errors.ts";
export type { EventClient, EventFireOptions, EventListOptions } from "./event.ts";
export type { HealthClient, HealthServiceOptions } from "./health.ts";
export { refuseHiddenReads } from "./hidden-reads.ts";
export type { Answer } from "./http/exchange.ts";
export { type ReadOptions, type ReadResult, read as readJson } from "./http/read.ts";
export type { CallOptions, QueryValue, Requester, RequestOptions } from "./http/request.ts";
export { type RetryOptions, retry } from "./http/retry.ts";
export type { StreamedAnswer } from "./http/transport.ts";
export { addressOf } from "./instance-address.ts";
export {
	type KvClient,
	type KvDeleteOptions,
	type KvOriginOptions,
	type KvPutOptions,
	type KvReadOptions,
	kvBytes,
	kvText,
} from "./kv.ts";
export type { KvChangeOptions, KvChangesClient, KvCopyOptions, KvPageOptions } from "./kv-changes.ts";
export { cleanKey } from "./kv-path.ts";
export type { KvValuesClient } from "./kv-values.ts";
export { acquireLock, type HeldLock, type LockingClient, type LockOptions } from "./lock.ts";
export type { LockRequest, Locks } from "./locks.ts";
export type {
	AdmittedAgent,
	ClusterAuthority,
	ClusterStageReport,
	ConsulAgentAdmission,
	JoinTokenInfo,
	MembershipClient,
} from "./membership.ts";
export type { OperatorClient } from "./operator.ts";
export type { AnnouncedTool, ClientOptions, ClientTls, ReadRetries } from "./options.ts";
export type { PreparedQueryClient } from "./prepared-query.ts";
export { type Profile, profilePath, readProfile, trustProfile, withProfile } from "./profile.ts";
export {
	createReadCheck,
	type Filtering,
	permissionForAll,
	permissionForPrefix,
	type ReadCheck,
	type ReadPermission,
	type Requirements,
} from "./read-check.ts";
export type { Session, SessionClient, SessionRequest } from "./session.ts";
export type { SnapshotClient } from "./snapshot.ts";
export type { StatusClient, VerdictOptions } from "./status.ts";
export type { SummariesClient } from "./summaries.ts";
export type { TimelineClient, TimelineOptions } from "./timeline.ts";
export { readTokenFile } from "./token.ts";
export { withToolAccess } from "./tool-access.ts";
export type { ConsumersClient } from "./tools.ts";
export type {
	TxnCatalogVerb,
	TxnCheckOperation,
	TxnClient,
	TxnKvOperation,
	TxnMixedResult,
	TxnNodeOperation,
	TxnOperation,
	TxnRecord,
	TxnRefusal,
	TxnResult,
	TxnServiceOperation,
} from "./txn.ts";
export { type WatchFailure, type WatchOptions, type WatchQuery, watch } from "./watch.ts";
