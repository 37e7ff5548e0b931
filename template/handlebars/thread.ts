import { parentPort } from "node:worker_threads";
import { type CompileQuestion, compile } from "./compile.ts";

parentPort?.on("message", (question: CompileQuestion) => parentPort?.postMessage(compile(question)));
