export { Incoming } from "./incoming.ts";
export { type Parse, ReceiveBuffer } from "./received.ts";
