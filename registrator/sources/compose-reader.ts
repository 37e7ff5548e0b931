import { DiscoError, errorCode } from "../../lib/errors.ts";
import { answerOfThread } from "../../lib/node/one-answer-thread.ts";
import type { ComposeOutcome, ComposeQuestion, SentError } from "./compose-outcome.ts";
import type { Declaration } from "./declaration.ts";
import { readText, versionOf } from "./read-file.ts";

/** Maximum memory for parsing a project. */
const heapMiB = 512;

/**
 * Returns a function that reads a Compose project. The files are parsed only when one of them has changed. Parsing runs
 * in a worker thread, so that large files do not delay check heartbeats.
 */
export function composeReader(
	pathsOf: () => readonly string[],
	environment: ComposeQuestion["environment"],
): () => Promise<readonly Declaration[]> {
	let last: { readonly paths: readonly string[]; readonly outcome: ComposeOutcome } | undefined;
	return async () => {
		const paths = pathsOf();
		let cached = last;
		if (cached === undefined || cached.paths.length !== paths.length || (await hasChanged(cached.outcome))) {
			cached = { paths, outcome: await parsed({ paths, environment: { ...environment } }) };
			last = cached;
		}

		const { result } = cached.outcome;
		if ("message" in result) throw errorOf(result);
		return result.map((each) => ("problem" in each ? { ...each, problem: errorOf(each.problem) } : each));
	};
}

async function hasChanged({ versions }: ComposeOutcome): Promise<boolean> {
	for (const [path, version] of versions) if ((await versionOf(readText(path))) !== version) return true;
	return false;
}

function errorOf({ code, message }: SentError): DiscoError {
	return new DiscoError(code, message, { retryable: true });
}

async function parsed(question: ComposeQuestion): Promise<ComposeOutcome> {
	// The worker's script exists only in a build, so parse in this thread when running from source.
	if (import.meta.url.endsWith(".ts")) return (await import("./compose-outcome.ts")).composeOutcome(question);

	const program = new URL("disco-registrator.compose-thread.mjs", import.meta.url);
	const options = { workerData: question, resourceLimits: { maxOldGenerationSizeMb: heapMiB } };
	try {
		return await answerOfThread<ComposeOutcome>(program, options);
	} catch (error) {
		if (errorCode(error) !== "ERR_WORKER_OUT_OF_MEMORY") throw error;
		const message = `${question.paths.join(", ")}: reading the project needs more than ${heapMiB} MiB of memory`;
		throw errorOf({ code: "SOURCE_INVALID", message });
	}
}
