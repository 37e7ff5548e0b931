/** Orders certificates from an ACME CA (RFC 8555). This directory is loaded lazily, when the first host needs it. */

export { orderProblem } from "../order-problem.ts";
export type { Orderer } from "./orderer.ts";
export { startOrderer } from "./start.ts";
