export { type Command, dataFormat, decodeCommand, encodeCommand, secretsFormat } from "./command.ts";
export { measureSnapshot } from "./growth.ts";
export { formatMebibytes, StateQuota } from "./quota.ts";
export { decodeSnapshot, decodeSnapshotRecords, encodeSnapshot, SnapshotEncoder } from "./snapshot-encoding.ts";
export { isSecretRecord, type StoredKind, storedKind } from "./snapshot-records.ts";
export {
	type CommandResult,
	createStateMachine,
	encodeRestoreOptions,
	type StateStoreMachine,
} from "./state-machine.ts";
