/** Locks and guards an agent's data directory, and notices if its node ID or its log has been lost. */

export { type DataDirectory, openDataDir } from "./data-directory.ts";
export { derivedNodeId } from "./derived-node-id.ts";
export { recordGivenUp, requireNotGivenUp } from "./given-up.ts";
export { guardDataDir } from "./guard-directory.ts";
export { readKnownLog, recordKnownLog } from "./known-etcd-log.ts";
export { readLastContact, writeLastContact } from "./last-contact.ts";
export { requireLog } from "./lost-log.ts";
export { recoverNodeId } from "./lost-node-id.ts";
