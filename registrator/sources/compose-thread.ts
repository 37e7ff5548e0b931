import { parentPort, workerData } from "node:worker_threads";
import { type ComposeRequest, readComposeOutcome } from "./compose-outcome.ts";

/** The entry point of the worker thread in which compose-reader.ts parses a Compose project. */
parentPort?.postMessage(await readComposeOutcome(workerData as ComposeRequest));
