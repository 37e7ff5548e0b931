/** Keeps registrations accurate while Docker is unreachable, and reconnects after Docker has restarted. */
export { forwardingEntries, hostNetwork } from "./host-network.ts";
export { protectFromOutages } from "./protection.ts";
export type { SelfRestart } from "./replaced-socket.ts";
