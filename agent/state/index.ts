export type {
	AclAuthMethodContent,
	AclAuthMethodRecord,
	AclBindingRuleContent,
	AclBindingRuleRecord,
	AclChange,
	AclGrants,
	AclPolicyContent,
	AclPolicyRecord,
	AclRoleContent,
	AclRoleRecord,
	AclSnapshotRecord,
	AclTokenContent,
	AclTokenRecord,
} from "./acl/records.ts";
export { type AclResolved, AclTables } from "./acl/tables.ts";
export type { HashSecret } from "./acl/token-table.ts";
export { foldCase } from "./byte-order.ts";
export type { CatalogIndexes, CatalogSnapshot, NodeIndexes, ServiceIndex } from "./catalog/tables.ts";
export type {
	AdmissionRecord,
	AgentKind,
	EnrollmentChange,
	EnrollmentContent,
	EnrollmentRecord,
	JoinTokenRecord,
	RotationContent,
	SignerContent,
} from "./enrollment-records.ts";
export type { EnrollmentTable } from "./enrollment-table.ts";
export { sameContent } from "./freeze.ts";
export type { KeptEnrollment } from "./kept-enrollment.ts";
export type { Tombstone } from "./kv/tombstones.ts";
export type {
	AutopilotContent,
	AutopilotRecord,
	CaContent,
	CaRecord,
	CatalogUsage,
	CheckContent,
	CheckRecord,
	Coordinate,
	CoordinateRecord,
	Deregistration,
	HistoryCounts,
	Indexed,
	InstanceRecord,
	KvContent,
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
	NodeServicesRecord,
	PreparedQueryContent,
	PreparedQueryRecord,
	QueryFailover,
	QueryResult,
	QueryService,
	QueryTemplate,
	Registration,
	ServiceAddress,
	ServiceContent,
	ServicePort,
	ServiceRecord,
	SessionBehavior,
	SessionContent,
	SessionRecord,
	StringMap,
	TaggedService,
	TxnError,
	TxnOperation,
	TxnOutcome,
	TxnResult,
	WithLostServers,
	WriteOrigin,
} from "./records.ts";
export { checksOfSession } from "./session-table.ts";
export { checkBytes, keyBytes, recordBytes, serviceBytes } from "./sizes.ts";
export { isNoResultMark, isStarting, noResultMark } from "./starting-checks.ts";
export type { SnapshotRecord, StateIndexes, StateRestore, StateSnapshot } from "./state-snapshot.ts";
export { type StateObserver, StateStore } from "./state-store.ts";
export type { SessionEnd } from "./tables.ts";
export type { ChangeRecord, TimelineQuery, TimelineRecord } from "./timeline-records.ts";
export { WatchSet } from "./watch-set.ts";
export type { ChangeListener, SliceScheduler } from "./watches.ts";
