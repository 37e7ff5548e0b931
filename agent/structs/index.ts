/**
 * Defines how records are encoded. Each record type has one field table. For every field, the table lists its internal
 * name, its API name, its form (how values of its type are encoded), and when it is omitted. JSON responses, messages
 * between agents (msgpack) and messages for gRPC subscribers (protobuf) are all derived from that table.
 */
export {
	authMethodInput,
	authMethodJson,
	authMethodMsgpack,
	bindingRuleInput,
	bindingRuleJson,
	bindingRuleMsgpack,
	type LinksMessage,
	listedAuthMethodJson,
	listedPolicyJson,
	type PolicyMessage,
	policyInput,
	policyJson,
	policyMsgpack,
	type RoleMessage,
	roleInput,
	roleJson,
	roleMsgpack,
	type TokenMessage,
	tokenInput,
	tokenJson,
	tokenMsgpack,
	withoutHash,
} from "./acl.ts";
export { agentServiceJson, agentServiceSelectors } from "./agent-service.ts";
export { autopilotInput, autopilotJson, autopilotMsgpack } from "./autopilot.ts";
export { checkInput, checkJson, checkMsgpack, checkProtobuf, checkSelectors, emptyCheck } from "./check.ts";
export { definitionProtobuf } from "./check-definition.ts";
export {
	type CoordinateMessage,
	coordinateInput,
	coordinateJson,
	coordinateMsgpack,
	coordinatesMsgpack,
	toCoordinateRecords,
} from "./coordinate.ts";
export type { Selectors, SelectorType } from "./fields.ts";
export { mapJson } from "./forms.ts";
export { freeForm } from "./free-form.ts";
export {
	catalogServiceJson,
	catalogServiceMsgpack,
	catalogServiceSelectors,
	healthEntryJson,
	listedServiceShape,
} from "./instance.ts";
export type { RecordJson, Struct } from "./json.ts";
export { type KvEntry, keyJson, keyMsgpack, toKvRecord } from "./key.ts";
export { newRecord, recordContent } from "./new-record.ts";
export { localityMsgpack, nodeJson, nodeMsgpack, nodeProtobuf, nodeSelectors } from "./node.ts";
export { nodeInfoSelectors, nodeInfoShape } from "./node-info.ts";
export { queryInput, queryJson, queryMsgpack } from "./query.ts";
export {
	addressProtobuf,
	type ServiceStruct,
	serviceJson,
	serviceMsgpack,
	serviceProtobuf,
	serviceSelectors,
	weightsProtobuf,
} from "./service.ts";
export { type SessionMessage, sessionJson, sessionMsgpack, toSessionRecord } from "./session.ts";
export { decodeTimeMs, encodeTimeMs, formatRfc3339, zeroTimeMs } from "./times.ts";
