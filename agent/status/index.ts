/**
 * Gathers the facts for the cluster's status with its list of problems (see status/). Both the status endpoint and the
 * metrics use it.
 */
export { countProblems } from "./count-problems.ts";
export { createIncidentRecorder, type OwnKeysReader } from "./incident-keys.ts";
export { createJudge } from "./judge.ts";
