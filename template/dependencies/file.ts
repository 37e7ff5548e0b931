import { stat } from "node:fs/promises";
import { normalize } from "node:path";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { readBytes } from "../../lib/node/index.ts";
import { bytesToText } from "../gotmpl/index.ts";
import type { Dependency } from "./dependency.ts";
import { pollingFetch } from "./poll.ts";
import { resolveInsideSandbox } from "./sandbox.ts";

/** How often to check the file (test/conformance/template/RUNNER.md "Queries"). */
const pollMs = 2_000;

/**
 * Reads a file of at most 64 MiB, and reads it again whenever it changes. With a sandbox, each poll resolves all
 * symbolic links again, and fails if they lead outside the sandbox. A failed read throws `FILE_UNREADABLE`.
 */
export function fileDependency(text: string, sandbox?: string): Dependency {
	const path = normalize(text.trim());
	const pollState = {};
	let cached: { readonly stamp: string; readonly content: string } | undefined;

	const read = async () => {
		const resolvedPath = sandbox === undefined ? path : resolveInSandbox(sandbox, path);
		const info = await stat(resolvedPath).catch((error: unknown) => throwUnreadable("stat", path, error));
		if (info.isDirectory()) throw new DiscoError("FILE_UNREADABLE", `read ${path}: is a directory`);

		// The contents are only read again if the file's metadata has changed.
		const stamp = `${resolvedPath} ${info.mtimeMs} ${info.size} ${info.ino}`;
		if (cached?.stamp !== stamp) {
			const content = await readBytes(resolvedPath)
				.then(bytesToText)
				.catch((error: unknown) => throwUnreadable("open", path, error));
			cached = { stamp, content };
		}
		return cached.content;
	};

	return {
		kind: "file",
		// The sandbox is part of the id, because another template may read the same file without it.
		id: sandbox === undefined ? `file(${path})` : `file(${path}|${sandbox})`,
		noRetry: true,
		fetch: ({ clock }, options) => pollingFetch(clock, options, pollMs, read, pollState),
	};
}

function resolveInSandbox(sandbox: string, path: string): string {
	try {
		return resolveInsideSandbox(sandbox, path);
	} catch (error) {
		throw new DiscoError("FILE_UNREADABLE", errorMessage(error), { cause: error });
	}
}

function throwUnreadable(operation: string, path: string, error: unknown): never {
	const reason = errorCode(error) === "ENOENT" ? "no such file or directory" : errorMessage(error);
	throw new DiscoError("FILE_UNREADABLE", `${operation} ${path}: ${reason}`, { cause: error });
}
