import { DiscoError, errorCode } from "../../lib/errors.ts";
import { runOneShotThread } from "../../lib/node/one-shot-thread.ts";
import type { ComposeOutcome, ComposeRequest, SerializedError } from "./compose-outcome.ts";
import type { Declaration } from "./declaration.ts";
import { fileVersion, readText } from "./read-file.ts";

/** Maximum memory for parsing a project. */
const heapMiBMax = 512;

/**
 * Returns a function that reads a Compose project. The files are parsed only when one of them has changed. Parsing runs
 * in a worker thread, so that large files do not delay the periodic writes that keep health checks from expiring.
 */
export function createComposeReader(
	getPaths: () => readonly string[],
	environment: ComposeRequest["environment"],
): () => Promise<readonly Declaration[]> {
	let last: { readonly paths: readonly string[]; readonly outcome: ComposeOutcome } | undefined;
	return async () => {
		const paths = getPaths();
		let cached = last;
		if (cached === undefined || cached.paths.length !== paths.length || (await hasChanged(cached.outcome))) {
			cached = { paths, outcome: await parseInWorker({ paths, environment: { ...environment } }) };
			last = cached;
		}

		const { result } = cached.outcome;
		if ("message" in result) throw deserializeError(result);
		return result.map((each) => ("problem" in each ? { ...each, problem: deserializeError(each.problem) } : each));
	};
}

async function hasChanged({ versions }: ComposeOutcome): Promise<boolean> {
	for (const [path, version] of versions) if ((await fileVersion(readText(path))) !== version) return true;
	return false;
}

function deserializeError({ code, message }: SerializedError): DiscoError {
	return new DiscoError(code, message, { retryable: true });
}

async function parseInWorker(request: ComposeRequest): Promise<ComposeOutcome> {
	// The worker's script exists only in a build, so parse in this thread when running from source.
	if (import.meta.url.endsWith(".ts")) return (await import("./compose-outcome.ts")).readComposeOutcome(request);

	const program = new URL("disco-registrator.compose-thread.mjs", import.meta.url);
	const options = { workerData: request, resourceLimits: { maxOldGenerationSizeMb: heapMiBMax } };
	try {
		return await runOneShotThread<ComposeOutcome>(program, options);
	} catch (error) {
		if (errorCode(error) !== "ERR_WORKER_OUT_OF_MEMORY") throw error;
		const message = `${request.paths.join(", ")}: reading the project needs more than ${heapMiBMax} MiB of memory`;
		throw deserializeError({ code: "SOURCE_INVALID", message });
	}
}
