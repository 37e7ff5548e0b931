import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { type CompileAnswer, type CompileQuestion, compile } from "./compile.ts";

/** Longer texts are compiled in a thread of their own, so that they do not delay other templates. */
export const shortLengthMax = 2048;
/** The thread ends after this time without a question, and frees its memory. */
const idleMs = 1000;

let worker: Worker | undefined;
let ending: NodeJS.Timeout | undefined;
let latest: Promise<unknown> = Promise.resolve();

/** Works like `compile`, but does not block this thread with long texts. */
export async function compileAside(question: CompileQuestion): Promise<CompileAnswer> {
	// Only the built program has the thread's file next to it.
	if (question.text.length <= shortLengthMax || import.meta.url.endsWith(".ts")) return compile(question);
	const answer = latest.then(() => inThread(question));
	// The caller gets the error.
	latest = answer.catch(() => undefined);
	return answer;
}

async function inThread(question: CompileQuestion): Promise<CompileAnswer> {
	clearTimeout(ending);
	const asked = worker ?? new Worker(new URL("disco-template.handlebars-thread.mjs", import.meta.url));
	// A thread that fails is not used again.
	worker = undefined;
	asked.ref();
	asked.postMessage(question);
	const [answer] = (await once(asked, "message")) as [CompileAnswer];
	asked.unref();
	worker = asked;
	ending = setTimeout(() => {
		worker = undefined;
		void asked.terminate();
	}, idleMs).unref();
	return answer;
}
