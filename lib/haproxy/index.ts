/** The client for HAProxy's Runtime API and master socket. */

export { HaproxyClient, isNotListening, nodeHaproxyClient } from "./client.ts";
export { HaproxyMaster, ignoreNoReply, configRejectedError } from "./master.ts";
export { type Receiver, type SocketAddress, formatSocketAddress, type Transport } from "./transport.ts";
