/**
 * The interfaces and shared types of the datacenter's endpoints. Servers implement the endpoints, and other agents
 * forward calls to the servers.
 */

export {
	type AclAuthMethodContent,
	type AclAuthMethodRecord,
	type AclBindingRuleContent,
	type AclBindingRuleRecord,
	type AclPolicyRecord,
	type AutopilotContent,
	type CatalogUsage,
	type ChangeListener,
	type ChangeRecord,
	type CheckContent,
	type CheckRecord,
	type Coordinate,
	type CoordinateRecord,
	type InstanceRecord,
	isNoResultMark,
	isStarting,
	type KvContent,
	type KvRecord,
	type KvRevision,
	type KvWrite,
	type Locality,
	type LostServer,
	type NodeContent,
	type NodeInfoRecord,
	type NodeRecord,
	noResultMark,
	type PreparedQueryRecord,
	type Registration,
	type ServiceAddress,
	type ServiceContent,
	type ServiceRecord,
	type SessionRecord,
	type StringMap,
	sameContent,
	type TaggedService,
	type TimelineQuery,
	type TxnError,
	type TxnOperation,
	type TxnResult,
	WatchSet,
} from "../state/index.ts";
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
export { policyMessage, roleMessage, tokenMessage, toRoleInput, toTokenInput } from "./acl-messages.ts";
export { formatActionCommand } from "./agent-command.ts";
export { CallEnd } from "./call-end.ts";
export { createOverviewCounter, type HealthCount } from "./catalog-overview.ts";
export { createSingleDatacenter, type Datacenters } from "./datacenters.ts";
export type {
	AgentAction,
	AgentsEndpoints,
	AutopilotHealth,
	CaEndpoints,
	CaRoots,
	CatalogEndpoints,
	CoordinateEndpoints,
	DatacenterCoordinates,
	Endpoints,
	EndSignal,
	EventEndpoints,
	HealthEndpoints,
	InternalEndpoints,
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
	ReadableInstances,
	ReadOptions,
	Result,
	ServerHealth,
	SessionEndpoints,
	SessionLocks,
	SessionRequest,
	SignedCertificate,
	SnapshotEndpoints,
	StatusEndpoints,
	TimelineEndpoints,
	TxnEndpoints,
	TxnResponse,
	UserEvent,
	WriteOptions,
} from "./endpoints.ts";
export type {
	AgentNeed,
	CaStatus,
	ConsulAgent,
	EnrollmentEndpoints,
	FollowReport,
	FollowResult,
	RedactedJoinToken,
	StagedAgent,
	StageReport,
} from "./enrollment-endpoints.ts";
export { consulErrorText, datacenterUnknown } from "./error-texts.ts";
export type { Explain, ExplainQuestion } from "./explain.ts";
export {
	checkedByServers,
	dryRun,
	explainAtServer,
	type GuardedEndpoints,
	type GuardedEvents,
	guard,
	isAclOff,
	openToAll,
	withAclSwitch,
} from "./guarded-endpoints.ts";
export type {
	KvChange,
	KvChanged,
	KvChangeOptions,
	KvChangePermissions,
	KvImportEntry,
	KvPage,
	KvPageEntry,
	KvPageQuestion,
	KvPreview,
	KvReadOptions,
	ValueKeys,
} from "./kv-types.ts";
export { type Leadership, requireLeadership } from "./leadership.ts";
export { type AnyMethod, findMethodKind, type MethodKind, methodNames, wrapMethods } from "./method-kinds.ts";
export type { Author } from "./options.ts";
export { createWriteOrigin } from "./origin.ts";
export { createProtection, hasProtectedInstances, noProtection, type Protection } from "./protection.ts";
export { filterResult, type ResultFilters } from "./response-filters.ts";
export { parseRootDetails, signingKeyId } from "./root-details.ts";
export { createSelections, type Selections } from "./selections.ts";
export type { Server, SoleWriter } from "./server.ts";
export { createSingleServerPool, lastPeerError, requireDataFormat, type ServerPool } from "./server-pool.ts";
export { nodeDigests, type ServiceDigest, serviceDigests } from "./summaries/index.ts";
export type { ToolEndpoints } from "./tool-endpoints.ts";
