/**
 * Types and names for the JSON of the HTTP API (Consul 1.14), shared by the client and the agent. Fields are declared
 * in the order in which they appear in responses.
 */
export type {
	AclAuthMethod,
	AclAuthorization,
	AclAuthorizationRequest,
	AclBindingRule,
	AclExplainedList,
	AclExplainedNeed,
	AclExplainedRule,
	AclExplainRequest,
	AclExplanation,
	AclGrants,
	AclLink,
	AclNodeIdentity,
	AclPolicy,
	AclReplication,
	AclRole,
	AclServiceIdentity,
	AclTemplatedPolicy,
	AclTemplatedPolicyLink,
	AclTemplateVariables,
	AclToken,
	AclTokenUses,
} from "./acl.ts";
export { type BackupState, backupStateOf, backupTag, backupTagOf, isFromFuture } from "./backup-tag.ts";
export {
	type AgentCheck,
	type AgentMember,
	type AgentService,
	type CatalogServiceEntry,
	type CheckDefinition,
	type CheckStatus,
	type HealthCheck,
	type Locality,
	memberStatus,
	type NodeRecord,
	type ServiceAddress,
	type ServiceEntry,
	type ServicePort,
	type ServiceRecord,
	type ServiceWeights,
} from "./catalog.ts";
export { type ClusterStage, clusterStages, includesStage } from "./cluster-stage.ts";
export { type Coordinate, type NodeCoordinate, roundTripSeconds } from "./coordinate.ts";
export type { DnsAnswer, DnsAnswerRecord, DnsQuestionType } from "./dns.ts";
export { type Domain, type DomainGroup, type DomainState, type DomainsReport, domainStates } from "./domains.ts";
export type { UserEvent } from "./event.ts";
export {
	countStates,
	type HealthCounts,
	type HealthState,
	reasonOfCheck,
	severity,
	stateOfCheck,
	stateOfService,
	worstOf,
} from "./health.ts";
export type { ChangedService, ServiceChanges, ServiceInstances } from "./instances.ts";
export type { KvChanges, KvCheck, KvPage, KvPageEntry, KvPair, KvRevision, KvSyntaxError } from "./kv.ts";
export type { SessionLocks } from "./locks.ts";
export {
	drainReasonPrefix,
	formatDrain,
	isDrainReason,
	isMaintenanceCheck,
	nodeMaintenanceId,
	parseDrain,
	serviceMaintenancePrefix,
} from "./maintenance.ts";
export type {
	AutopilotConfiguration,
	AutopilotHealth,
	AutopilotState,
	CatalogUsage,
	Keyring,
	LostServer,
	RaftConfiguration,
	RaftServer,
} from "./operator.ts";
export type {
	PreparedQuery,
	PreparedQueryAnswer,
	PreparedQueryExplanation,
} from "./prepared-query.ts";
export {
	balancerCodes,
	type ClusterStatus,
	type NotifyResult,
	type Problem,
	type ProblemCode,
	problemCodes,
	type StatusOverview,
	unknownCodes,
} from "./problems.ts";
export type {
	AgentCheckRegistration,
	AgentServiceRegistration,
	CatalogDeregistration,
	CatalogRegistration,
} from "./registration.ts";
export {
	type BalancerLog,
	type BalancerQuestion,
	type BalancerTurn,
	type LoggedRequest,
	loggedRequestsMax,
	type RequestLog,
	type RequestLogQuestion,
} from "./request-log.ts";
export {
	type MergedRoute,
	type RouteCause,
	type RouteInstanceReport,
	type RouteReport,
	type RouteTraffic,
	routeCauses,
} from "./routes.ts";
export type { SearchResults } from "./search.ts";
export {
	conditionTags,
	freeBytesMin,
	freeBytesWarning,
	type ServerFault,
	stateWarningPercent,
} from "./server-condition.ts";
export type {
	BriefNodeSummary,
	BriefServiceSummary,
	CatalogOverview,
	HealthSummary,
	NodeSummary,
	ServiceSummary,
} from "./summaries.ts";
export type { Timeline, TimelineEntry, TimelineKind } from "./timeline.ts";
export {
	type Announcement,
	type ComposeContainer,
	type Consumer,
	type KeptParts,
	type LeftOutInstance,
	leftOutMax,
	type ReceivedAnnouncement,
	type Tool,
	type ToolFile,
	type ToolProblem,
	toolProblemCodes,
	type Use,
} from "./tools.ts";
export type { ToolChange, Trace, TraceStep, TraceStepName } from "./trace.ts";
export {
	type InstanceProbe,
	type InstanceTraffic,
	probeTokenLengthMax,
	type RouteTrafficDetail,
	type TrafficCounts,
	type TrafficHistory,
	type TrafficMark,
	type TrafficQuestion,
	type TrafficReport,
	type TrafficSeries,
	trafficSubjectsMax,
} from "./traffic.ts";
