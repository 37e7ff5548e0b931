/** Keeps the registrations true while Docker is unreachable, and reaches it again after it has restarted. */
export { protectFromOutages } from "./protection.ts";
export type { SelfRestart } from "./replaced-socket.ts";
