export { Incoming } from "./incoming.ts";
export { type Parse, ReceiveBuffer } from "./receive-buffer.ts";
