/** Gathers the facts for the verdict (lib/api/verdict), for both its endpoint and its metrics. */
export { countProblems } from "./count-problems.ts";
export { createIncidentRecorder } from "./incident-keys.ts";
export { createJudge } from "./judge.ts";
