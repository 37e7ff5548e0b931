/** Orders certificates from an ACME authority (RFC 8555). This folder is loaded when the first host needs it. */

export { orderProblem } from "../order-problem.ts";
export type { Orderer } from "./orderer.ts";
export { startOrderer } from "./start.ts";
