import { readFileSync, statSync } from "node:fs";
import { errorCode } from "../../../lib/errors.ts";
import type { Project, Variables } from "./plan/project.ts";

const sizeBytesMax = 1024 * 1024;

/** Returns the content of the project's secret files, so that a container's log cannot print it. */
export function readSecretFiles({ secretFiles }: Project): Variables {
	const texts = [...secretFiles].map(([name, path]) => [`secret ${name}`, withValues(readSmallFile(path) ?? "")]);
	return Object.fromEntries(texts);
}

/** Adds a line for each value of an env, JSON or YAML file, because a program prints those without their names. */
function withValues(text: string): string {
	const values = [...text.matchAll(/[=:]\s*["']?([^\s"',]{8,})/g)].map(([, value]) => value);
	return [text, ...values].join("\n");
}

function readSmallFile(path: string): string | null {
	try {
		const stats = statSync(path);
		return stats.isFile() && stats.size <= sizeBytesMax ? readFileSync(path, "utf8") : null;
	} catch (error) {
		// Docker mounts the file, so it may exist only on the host, or be readable only for root.
		if (["ENOENT", "EACCES", "ENOTDIR"].includes(errorCode(error) ?? "")) return null;
		throw error;
	}
}
