export type {
	AclAuthMethodContent,
	AclAuthMethodRecord,
	AclBindingRuleContent,
	AclBindingRuleRecord,
	AclPolicyRecord,
	AutopilotContent,
	AutopilotRecord,
	CatalogUsage,
	ChangeListener,
	ChangeRecord,
	CheckContent,
	CheckRecord,
	Coordinate,
	CoordinateRecord,
	Deregistration,
	InstanceRecord,
	KvHistoryRule,
	KvRecord,
	KvRevision,
	KvWrite,
	Locality,
	LostServer,
	MeshFields,
	NodeContent,
	NodeInfoRecord,
	NodeRecord,
	PreparedQueryContent,
	PreparedQueryRecord,
	Registration,
	ServiceAddress,
	ServiceContent,
	ServicePort,
	ServiceRecord,
	SessionRecord,
	StringMap,
	TaggedService,
	TimelineQuestion,
	TimelineRecord,
	TxnError,
	TxnOperation,
	TxnOutcome,
	TxnResult,
} from "../state/index.ts";
export { sameContent, WatchSet } from "../state/index.ts";
export { hashingPolicies } from "./acl/hashed-policies.ts";
export { type AclSettings, type Claims, type ResetFile, type SelectorFilter, tokenElsewhere } from "./acl/index.ts";
export type {
	AclEndpoints,
	AclExpandedToken,
	AclLink,
	AclPolicyInput,
	AclReference,
	AclReplicationStatus,
	AclRole,
	AclRoleInput,
	AclToken,
	AclTokenFilter,
	AclTokenInput,
} from "./acl-endpoints.ts";
export { deleteTokens, nodeGrants } from "./agent-acl-tokens.ts";
export type { AgentPool, KnownAgent } from "./agent-actions.ts";
export type { AnswerFilters } from "./answer-filters.ts";
export type { CatalogOverview, HealthCount } from "./catalog-overview.ts";
export { consulArchiveOf } from "./consul-snapshot/consul-archive.ts";
export type { ConsumerEndpoints } from "./consumer-endpoints.ts";
export { announcementBody, announcementOf, ConsumerLog, type LookupPeriod } from "./consumers/index.ts";
export type {
	AgentAction,
	AgentsEndpoints,
	Answer,
	AuthorityEndpoints,
	AuthorityRoots,
	AutopilotHealth,
	CoordinateEndpoints,
	DatacenterCoordinates,
	Endpoints,
	EndSignal,
	EventEndpoints,
	KeyringOperation,
	KeyringPoolReport,
	KeyringQuestion,
	KeyringReport,
	KvEndpoints,
	OperatorEndpoints,
	PendingAction,
	QueryEndpoints,
	QueryExecution,
	QuerySource,
	RaftServer,
	ReadOptions,
	ServerHealth,
	SessionEndpoints,
	SessionLocks,
	SessionRequest,
	SnapshotEndpoints,
	TxnAnswer,
	TxnEndpoints,
	UserEvent,
	WriteOptions,
} from "./endpoints.ts";
export { referenceText } from "./error-texts.ts";
export { type EventAudience, eventEndpoints } from "./event.ts";
export type { Explain, ExplainQuestion } from "./explain.ts";
export type { KvChange, KvChanged, KvPage, KvPageEntry, KvPageQuestion } from "./kv-types.ts";
export type { Leadership } from "./leadership.ts";
export type { MembershipSettings } from "./membership.ts";
export { trustDomainOf } from "./membership-consul.ts";
export type { MembershipElsewhere, WanAddresses } from "./membership-datacenter.ts";
export type {
	AgentNeed,
	AuthorityStatus,
	ConsulAgent,
	FollowAnswer,
	FollowReport,
	JoinTokenInput,
	MembershipEndpoints,
	ShownJoinToken,
	StageReport,
} from "./membership-endpoints.ts";
export type { PoolAgent } from "./membership-stages.ts";
export { autopilotDefaults } from "./operator.ts";
export { createProtection, hasProtected, type Protection } from "./protection.ts";
export { type RootDetails, rootDetails } from "./root-details.ts";
export { createServerEndpoints, type WriteTimer } from "./server-endpoints.ts";
export { createLonelyServerPool, lastPeer, requireDataFormat, type ServerPool } from "./server-pool.ts";
export { type SnapshotContent, snapshotContent } from "./snapshot-content.ts";
export { type ServiceDigest, serviceDigests } from "./summaries/index.ts";
export { toolTokenInput } from "./tool-tokens.ts";
export { isReadOnlyTxn } from "./txn.ts";
