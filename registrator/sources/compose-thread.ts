import { parentPort, workerData } from "node:worker_threads";
import { type ComposeRequest, readComposeOutcome } from "./compose-outcome.ts";

parentPort?.postMessage(await readComposeOutcome(workerData as ComposeRequest));
