import { DiscoError } from "../../lib/errors.ts";
import { answerOfThread, threadProgram } from "../../lib/node/one-answer-thread.ts";
import { deepFreeze, type HostFacts, loadAgentConfig } from "./load-config.ts";
import type { RuntimeConfig } from "./runtime-config.ts";
import type { LoadQuestion, LoadResponse } from "./thread.ts";

/** Larger configurations are loaded in a worker thread, so that they do not delay requests. */
const smallBytesMax = 16 * 1024;

/** Works like `loadAgentConfig`, but does not block this thread if the files are large. `bytes` is their total size. */
export async function loadAgentConfigAside(
	args: readonly string[],
	host: HostFacts,
	bytes: number,
): Promise<RuntimeConfig | undefined> {
	const program = bytes > smallBytesMax ? threadProgram("disco.config-thread.mjs") : undefined;
	if (program === undefined) return loadAgentConfig(args, host);

	const workerData: LoadQuestion = { args, host: { ...host, env: { ...host.env } } };
	const response = await answerOfThread<LoadResponse>(program, { workerData });
	if ("code" in response) throw new DiscoError(response.code, response.message);
	return deepFreeze(response.config);
}
