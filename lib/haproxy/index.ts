/** The client for HAProxy's Runtime API and master socket. */

export { HaproxyClient, isNotListening, nodeHaproxyClient } from "./client.ts";
export { HaproxyMaster, ignoreSilence, refusedFile } from "./master.ts";
export { type Receiver, type SocketAddress, socketText, type Transport } from "./transport.ts";
