/**
 * The exit codes (test/conformance/template/RUNNER.md). Two of them do not exist in consul-template: `changes` means
 * that `-dry -diff` found differences, and `expired` means that data was still missing after `-timeout`.
 */
export const exitCodes = { changes: 2, expired: 3, interrupted: 12, usage: 13, failed: 14, configuration: 15 } as const;
