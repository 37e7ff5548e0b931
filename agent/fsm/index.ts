export { type Command, dataFormat, decodeCommand, encodeCommand } from "./command.ts";
export { sizeOfSnapshot } from "./growth.ts";
export { mebibytes, StateQuota } from "./quota.ts";
export { decodeSnapshot, encodeSnapshot, SnapshotEncoder, snapshotRecordsOf } from "./snapshot-form.ts";
export { type CommandResult, keepingEnrollment, type StateStoreMachine, stateMachine } from "./state-machine.ts";
