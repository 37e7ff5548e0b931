import { parentPort, workerData } from "node:worker_threads";
import { type ComposeQuestion, composeOutcome } from "./compose-outcome.ts";

parentPort?.postMessage(await composeOutcome(workerData as ComposeQuestion));
