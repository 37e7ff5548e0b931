import { parentPort, workerData } from "node:worker_threads";
import { matchesHash } from "./crypt.ts";
import type { Login } from "./verifier.ts";

/** The entry point of the worker thread that checks one password against its hash, and posts the result. */
const { passwordHex, hash } = workerData as Login;
parentPort?.postMessage(matchesHash(Buffer.from(passwordHex, "hex"), hash));
