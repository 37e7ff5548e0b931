import { DiscoError } from "../../lib/errors.ts";
import { findThreadScript, runOneShotThread } from "../../lib/node/one-shot-thread.ts";
import { deepFreeze, type HostFacts, loadAgentConfig } from "./load-config.ts";
import type { RuntimeConfig } from "./runtime-config.ts";
import type { LoadRequest, LoadResponse } from "./thread.ts";

/** Configurations above this size are loaded in a worker thread, so that parsing them does not delay requests. */
const inlineBytesMax = 16 * 1024;

/** Works like `loadAgentConfig`, but does not block this thread if the files are large. `bytes` is their total size. */
export async function loadAgentConfigInWorker(
	args: readonly string[],
	host: HostFacts,
	bytes: number,
): Promise<RuntimeConfig | undefined> {
	const program = bytes > inlineBytesMax ? findThreadScript("disco.config-thread.mjs") : undefined;
	if (program === undefined) return loadAgentConfig(args, host);

	const workerData: LoadRequest = { args, host: { ...host, env: { ...host.env } } };
	const response = await runOneShotThread<LoadResponse>(program, { workerData });
	if ("code" in response) throw new DiscoError(response.code, response.message);
	return deepFreeze(response.config);
}
