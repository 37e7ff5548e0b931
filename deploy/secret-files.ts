import { readFileSync, statSync } from "node:fs";
import { errorCode } from "../lib/errors.ts";
import { decodeLossy } from "../lib/text/index.ts";
import type { Project, Variables } from "./plan/project.ts";

const sizeBytesMax = 1024 * 1024;

/** Returns the contents of the project's secret files, so that they can be redacted from container logs. */
export function readSecretFiles({ secretFiles }: Project): Variables {
	const texts = [...secretFiles].map(([name, path]) => [`secret ${name}`, appendBareValues(readSmallFile(path) ?? "")]);
	return Object.fromEntries(texts);
}

/**
 * Returns the text followed by each value that it contains as an env, JSON or YAML file, one per line. The redactor
 * hides each line separately, so it then also hides a value that a program prints without its name.
 */
function appendBareValues(text: string): string {
	const values = [...text.matchAll(/[=:]\s*["']?([^\s"',]{8,})/g)].map(([, value]) => value);
	return [text, ...values].join("\n");
}

function readSmallFile(path: string): string | null {
	try {
		const stats = statSync(path);
		return stats.isFile() && stats.size <= sizeBytesMax ? decodeLossy(readFileSync(path)) : null;
	} catch (error) {
		// Docker mounts the file, so it may exist only on the Docker host, or be readable only by root.
		if (["ENOENT", "EACCES", "ENOTDIR"].includes(errorCode(error) ?? "")) return null;
		throw error;
	}
}
