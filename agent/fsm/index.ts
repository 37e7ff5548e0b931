export { type Command, dataFormat, decodeCommand, encodeCommand } from "./command.ts";
export { measureSnapshot } from "./growth.ts";
export { formatMebibytes, StateQuota } from "./quota.ts";
export { decodeSnapshot, encodeSnapshot, SnapshotEncoder, decodeSnapshotRecords } from "./snapshot-encoding.ts";
export { type CommandResult, encodeRestoreOptions, type StateStoreMachine, createStateMachine } from "./state-machine.ts";
