import { readFileSync } from "node:fs";
import { isProcessOne, reaperVariable } from "../../lib/process/process-one.ts";
import { textOrBytes, type Value, type Variables } from "./environment.ts";

/**
 * Returns the environment that disco-env was started with. Node replaces bytes that are not valid UTF-8 with U+FFFD, so
 * if that character occurs, the raw bytes are read from /proc. If disco-env runs under a shell that reaps zombies
 * (process-one.ts), the environment of process 1 is used instead, because shells drop variables whose names they
 * consider invalid.
 */
export function readInheritedVariables(): Variables {
	const isUnderReaper = isProcessOne() && process.pid !== 1;
	const variables = readVariables(isUnderReaper ? "1" : "self");
	variables.delete(reaperVariable);
	return variables;
}

function readVariables(pid: "self" | "1"): Map<string, Value> {
	const variables = new Map<string, Value>();
	for (const [name, value] of Object.entries(process.env)) variables.set(name, value ?? "");

	const hasInvalidUtf8 = [...variables.values()].some((value) => (value as string).includes("\ufffd"));
	if (!hasInvalidUtf8 && pid === "self") return variables;
	return readRawVariables(pid) ?? variables;
}

/** Reads a process's environment from /proc. Returns undefined if that fails, as on systems without /proc. */
function readRawVariables(pid: "self" | "1"): Map<string, Value> | undefined {
	try {
		const variables = new Map<string, Value>();
		for (const entry of readFileSync(`/proc/${pid}/environ`, "latin1").split("\0")) {
			const equalsIndex = entry.indexOf("=");
			if (equalsIndex < 1) continue;
			const name = Buffer.from(entry.slice(0, equalsIndex), "latin1").toString("utf8");
			variables.set(name, textOrBytes(Buffer.from(entry.slice(equalsIndex + 1), "latin1")));
		}
		return variables;
	} catch {
		return undefined;
	}
}
