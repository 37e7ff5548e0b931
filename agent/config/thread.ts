import { parentPort, workerData } from "node:worker_threads";
import { DiscoError, type ErrorCode } from "../../lib/errors.ts";
import { type HostFacts, loadAgentConfig } from "./load-config.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

/** The arguments of `loadAgentConfig`. */
export interface LoadRequest {
	readonly args: readonly string[];
	readonly host: HostFacts;
}

/**
 * The worker thread's result. An error is sent as plain fields, because cloning an `Error` between threads would lose
 * its code.
 */
export type LoadResponse =
	| { readonly config: RuntimeConfig | undefined }
	| { readonly code: ErrorCode; readonly message: string };

function handleRequest({ args, host }: LoadRequest): LoadResponse {
	try {
		return { config: loadAgentConfig(args, host) };
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		return { code: error.code, message: error.message };
	}
}

parentPort?.postMessage(handleRequest(workerData as LoadRequest));
