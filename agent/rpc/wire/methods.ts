import { bool, type Codec, list, string } from "../../../lib/msgpack/index.ts";
import {
	authMethodMsgpack,
	autopilotMsgpack,
	bindingRuleMsgpack,
	policyMsgpack,
	roleMsgpack,
	tokenMsgpack,
} from "../../structs/index.ts";
import * as acl from "./acl-structs.ts";
import { actionOutcome, agentActionRequest, pendingActions, takeActionsRequest } from "./agents-structs.ts";
import {
	autoEncryptReply,
	indexedRoots,
	issuedCertificate,
	signAgentRequest,
	signRequest,
	signServiceReply,
	signServiceRequest,
} from "./ca-structs.ts";
import {
	catalogOverview,
	checksInStateRequest,
	dcSpecificRequest,
	deregisterRequest,
	indexedCheckServiceNodes,
	indexedGatewayServices,
	indexedHealthChecks,
	indexedNodeDump,
	indexedNodeServiceList,
	indexedNodeServices,
	indexedNodes,
	indexedServiceDump,
	indexedServiceNodes,
	indexedServices,
	nodeSpecificRequest,
	registerRequest,
	serviceChangesRequest,
	serviceChangesResponse,
	serviceSpecificRequest,
	summariesRequest,
	summariesResponse,
} from "./catalog-structs.ts";
import { datacenterRequest, empty } from "./common.ts";
import {
	balancerTurnRequest,
	balancerTurnResponse,
	consumersRequest,
	consumersResponse,
	reportConsumersRequest,
	requestLogRequest,
	requestLogResponse,
	toolsResponse,
	tracesRequest,
	tracesResponse,
	trafficRequest,
	trafficResponse,
} from "./consumer-structs.ts";
import { enrollmentReply, enrollmentRequest, followReply, followRequest } from "./enrollment-structs.ts";
import type { Method } from "./rpc.ts";
import * as structs from "./structs.ts";
import { timelineReply, timelineRequest } from "./timeline-structs.ts";

function method<Argument, Reply>(
	name: string,
	argument: Codec<Argument>,
	reply: Codec<Reply>,
): Method<Argument, Reply> {
	return { name, argument, reply };
}

/** The RPC methods that agents call on each other. Names and fields match Consul's. */
export const methods = {
	ping: method("Status.Ping", empty, empty),
	leader: method("Status.Leader", datacenterRequest, string),
	peers: method("Status.Peers", datacenterRequest, list(string)),
	raftStats: method("Status.RaftStats", empty, structs.raftStats),

	register: method("Catalog.Register", registerRequest, empty),
	deregister: method("Catalog.Deregister", deregisterRequest, empty),
	gatewayServices: method("Catalog.GatewayServices", serviceSpecificRequest, indexedGatewayServices),
	datacenters: method("Catalog.ListDatacenters", datacenterRequest, list(string)),
	nodes: method("Catalog.ListNodes", dcSpecificRequest, indexedNodes),
	services: method("Catalog.ListServices", dcSpecificRequest, indexedServices),
	serviceNodes: method("Catalog.ServiceNodes", serviceSpecificRequest, indexedServiceNodes),
	nodeServices: method("Catalog.NodeServices", nodeSpecificRequest, indexedNodeServices),
	nodeServiceList: method("Catalog.NodeServiceList", nodeSpecificRequest, indexedNodeServiceList),

	healthServiceNodes: method("Health.ServiceNodes", serviceSpecificRequest, indexedCheckServiceNodes),
	serviceChecks: method("Health.ServiceChecks", serviceSpecificRequest, indexedHealthChecks),
	nodeChecks: method("Health.NodeChecks", nodeSpecificRequest, indexedHealthChecks),
	checksInState: method("Health.ChecksInState", checksInStateRequest, indexedHealthChecks),

	kvApply: method("KVS.Apply", structs.kvsRequest, bool),
	kvGet: method("KVS.Get", structs.keyRequest, structs.indexedDirEntries),
	kvList: method("KVS.List", structs.keyRequest, structs.indexedDirEntries),
	kvListKeys: method("KVS.ListKeys", structs.keyListRequest, structs.indexedKeyList),

	sessionApply: method("Session.Apply", structs.sessionRequest, string),
	sessionGet: method("Session.Get", structs.sessionSpecificRequest, structs.indexedSessions),
	sessionList: method("Session.List", structs.sessionSpecificRequest, structs.indexedSessions),
	sessionsOfNode: method("Session.NodeSessions", nodeSpecificRequest, structs.indexedSessions),
	sessionRenew: method("Session.Renew", structs.sessionSpecificRequest, structs.indexedSessions),

	coordinateUpdate: method("Coordinate.Update", structs.coordinateUpdateRequest, empty),
	coordinates: method("Coordinate.ListNodes", dcSpecificRequest, structs.indexedCoordinates),
	coordinateDatacenters: method("Coordinate.ListDatacenters", datacenterRequest, structs.datacenterCoordinates),
	nodeCoordinates: method("Coordinate.Node", nodeSpecificRequest, structs.indexedCoordinates),

	aclBootstrap: method("ACL.BootstrapTokens", acl.bootstrapRequest, tokenMsgpack),
	aclReplication: method("ACL.ReplicationStatus", datacenterRequest, acl.replicationStatus),
	tokenRead: method("ACL.TokenRead", acl.tokenGetRequest, acl.tokenResponse),
	tokenList: method("ACL.TokenList", acl.tokenListRequest, acl.tokenListResponse),
	tokenBatchRead: method("ACL.TokenBatchRead", acl.tokenBatchRequest, acl.tokenBatchResponse),
	tokenSet: method("ACL.TokenSet", acl.tokenSetRequest, tokenMsgpack),
	tokenClone: method("ACL.TokenClone", acl.tokenSetRequest, tokenMsgpack),
	tokenDelete: method("ACL.TokenDelete", acl.tokenDeleteRequest, string),
	policyRead: method("ACL.PolicyRead", acl.policyGetRequest, acl.policyResponse),
	policyList: method("ACL.PolicyList", datacenterRequest, acl.policyListResponse),
	policyBatchRead: method("ACL.PolicyBatchRead", acl.policyBatchRequest, acl.policyListResponse),
	policyResolve: method("ACL.PolicyResolve", acl.policyBatchRequest, acl.policyListResponse),
	policySet: method("ACL.PolicySet", acl.policySetRequest, policyMsgpack),
	policyDelete: method("ACL.PolicyDelete", acl.policyDeleteRequest, string),
	roleRead: method("ACL.RoleRead", acl.roleGetRequest, acl.roleResponse),
	roleList: method("ACL.RoleList", acl.roleListRequest, acl.roleListResponse),
	roleBatchRead: method("ACL.RoleBatchRead", acl.roleBatchRequest, acl.roleListResponse),
	roleResolve: method("ACL.RoleResolve", acl.roleBatchRequest, acl.roleListResponse),
	roleSet: method("ACL.RoleSet", acl.roleSetRequest, roleMsgpack),
	roleDelete: method("ACL.RoleDelete", acl.roleDeleteRequest, string),
	authMethodRead: method("ACL.AuthMethodRead", acl.authMethodGetRequest, acl.authMethodResponse),
	authMethodList: method("ACL.AuthMethodList", datacenterRequest, acl.authMethodListResponse),
	authMethodSet: method("ACL.AuthMethodSet", acl.authMethodSetRequest, authMethodMsgpack),
	authMethodDelete: method("ACL.AuthMethodDelete", acl.authMethodDeleteRequest, bool),
	bindingRuleRead: method("ACL.BindingRuleRead", acl.bindingRuleGetRequest, acl.bindingRuleResponse),
	bindingRuleList: method("ACL.BindingRuleList", acl.bindingRuleListRequest, acl.bindingRuleListResponse),
	bindingRuleSet: method("ACL.BindingRuleSet", acl.bindingRuleSetRequest, bindingRuleMsgpack),
	bindingRuleDelete: method("ACL.BindingRuleDelete", acl.bindingRuleDeleteRequest, bool),
	login: method("ACL.Login", acl.loginRequest, tokenMsgpack),
	logout: method("ACL.Logout", acl.logoutRequest, bool),
	authorize: method("ACL.Authorize", acl.authorizeRequest, acl.authorizeReply),

	queryApply: method("PreparedQuery.Apply", structs.queryRequest, string),
	queryGet: method("PreparedQuery.Get", structs.querySpecificRequest, structs.indexedQueries),
	queryList: method("PreparedQuery.List", dcSpecificRequest, structs.indexedQueries),
	queryExecute: method("PreparedQuery.Execute", structs.queryExecuteRequest, structs.queryExecuteResponse),
	queryExecuteRemote: method(
		"PreparedQuery.ExecuteRemote",
		structs.queryExecuteRemoteRequest,
		structs.queryExecuteResponse,
	),
	queryExplain: method("PreparedQuery.Explain", structs.queryExecuteRequest, structs.queryExplainResponse),

	txnApply: method("Txn.Apply", structs.txnRequest, structs.txnResponse),
	txnRead: method("Txn.Read", structs.txnReadRequest, structs.txnReadResponse),

	raftConfiguration: method("Operator.RaftGetConfiguration", dcSpecificRequest, structs.raftConfiguration),
	removePeerByAddress: method("Operator.RaftRemovePeerByAddress", structs.removePeerRequest, empty),
	removePeerById: method("Operator.RaftRemovePeerByID", structs.removePeerRequest, empty),
	autopilotGet: method("Operator.AutopilotGetConfiguration", dcSpecificRequest, autopilotMsgpack),
	autopilotSet: method("Operator.AutopilotSetConfiguration", structs.setAutopilotRequest, bool),
	serverHealth: method("Operator.ServerHealth", dcSpecificRequest, structs.autopilotHealth),

	usage: method("Operator.Usage", dcSpecificRequest, structs.usage),
	autopilotState: method("Operator.AutopilotState", dcSpecificRequest, structs.autopilotState),

	serviceDump: method("Internal.ServiceDump", dcSpecificRequest, indexedServiceDump),
	catalogOverview: method("Internal.CatalogOverview", dcSpecificRequest, catalogOverview),
	nodeInfo: method("Internal.NodeInfo", nodeSpecificRequest, indexedNodeDump),
	nodeDump: method("Internal.NodeDump", dcSpecificRequest, indexedNodeDump),
	roots: method("ConnectCA.Roots", dcSpecificRequest, indexedRoots),
	sign: method("ConnectCA.Sign", signRequest, issuedCertificate),
	autoEncryptSign: method("AutoEncrypt.Sign", signRequest, autoEncryptReply),

	/** The methods whose names begin with `Disco.` do not exist in Consul. */
	serviceChanges: method("Disco.ServiceChanges", serviceChangesRequest, serviceChangesResponse),
	serviceSummaries: method("Disco.ServiceSummaries", summariesRequest, summariesResponse),
	nodeSummaries: method("Disco.NodeSummaries", summariesRequest, summariesResponse),
	timeline: method("Disco.Timeline", timelineRequest, timelineReply),
	reportAclUses: method("Disco.ReportACLUses", acl.reportUsesRequest, empty),
	aclUses: method("Disco.ACLUses", datacenterRequest, acl.usesResponse),
	explainAcl: method("Disco.ExplainACL", acl.explainRequest, acl.explainResponse),
	signService: method("Disco.SignService", signServiceRequest, signServiceReply),
	signAgent: method("Disco.SignAgent", signAgentRequest, signServiceReply),
	kvHistory: method("Disco.KVHistory", structs.keyRequest, structs.kvHistory),
	kvPage: method("Disco.KVPage", structs.kvPageRequest, structs.kvPage),
	kvChange: method("Disco.KVChange", structs.kvChangeRequest, structs.kvChanged),
	keepKvHistory: method("Disco.KeepKVHistory", structs.keepHistoryRequest, empty),
	transferLeadership: method("Disco.TransferLeadership", structs.transferRequest, empty),
	raftServers: method("Disco.RaftServers", empty, list(string)),
	removedAgents: method("Disco.RemovedAgents", empty, list(string)),
	clock: method("Disco.Clock", empty, structs.clock),

	sessionLocks: method("Disco.SessionLocks", dcSpecificRequest, structs.indexedLocks),
	enrollment: method("Disco.Membership", enrollmentRequest, enrollmentReply),
	followEnrollment: method("Disco.FollowMembership", followRequest, followReply),
	agentAct: method("Disco.AgentAct", agentActionRequest, empty),
	agentTake: method("Disco.AgentTake", takeActionsRequest, pendingActions),
	agentReport: method("Disco.AgentReport", actionOutcome, empty),
	reportConsumers: method("Disco.ReportConsumers", reportConsumersRequest, empty),
	consumers: method("Disco.Consumers", consumersRequest, consumersResponse),
	tools: method("Disco.Tools", datacenterRequest, toolsResponse),
	requestLog: method("Disco.RequestLog", requestLogRequest, requestLogResponse),
	traffic: method("Disco.Traffic", trafficRequest, trafficResponse),
	balancerTurn: method("Disco.BalancerTurn", balancerTurnRequest, balancerTurnResponse),
	traces: method("Disco.Traces", tracesRequest, tracesResponse),

	eventFire: method("Internal.EventFire", structs.eventFireRequest, structs.eventFireResponse),
	keyring: method("Internal.KeyringOperation", structs.keyringRequest, structs.keyringResponses),
} as const;
