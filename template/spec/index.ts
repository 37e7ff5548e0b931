/** Tests templates with recorded data, without a server. */

export type { RouteFunctions } from "./run-case.ts";
export { testCommand } from "./test-command.ts";
