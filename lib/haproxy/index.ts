/** The client for HAProxy's Runtime API and master socket. */

export { commandBytesMax, HaproxyClient, isNotListening, nodeHaproxyClient } from "./client.ts";
export { configRejectedError, HaproxyMaster, ignoreNoReply } from "./master.ts";
export { PromptConnection } from "./prompt-connection.ts";
export { readSessions, type Session } from "./sessions.ts";
export { formatSocketAddress, type Receiver, type SocketAddress, type Transport } from "./transport.ts";
