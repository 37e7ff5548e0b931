import { parentPort, workerData } from "node:worker_threads";
import { matchesHash } from "./crypt.ts";
import type { Login } from "./verifier.ts";

const { passwordHex, hash } = workerData as Login;
parentPort?.postMessage(matchesHash(Buffer.from(passwordHex, "hex"), hash));
