import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Fields, Logger } from "../../lib/log/index.ts";

/**
 * The maximum number of subjects whose last lines are remembered. A subject that is evicted has its lines logged again.
 */
const subjectsMax = 10_000;

interface Line {
	readonly level: "info" | "warn" | "error";
	readonly text: string;
	readonly fields?: Fields;
}

/**
 * A log for loops that repeatedly find the same problem. Lines are grouped by subject, such as a container or service
 * ID.
 */
export interface DeduplicatedLog {
	/**
	 * Logs the lines unless they are the same as the last ones for this subject. An empty list means that the subject's
	 * problem is resolved.
	 */
	report(subject: string, lines: readonly Line[]): void;
}

export function createDeduplicatedLog(logger: Logger): DeduplicatedLog {
	const lastTextBySubject = new BoundedMap<string, string>({ entriesMax: subjectsMax });

	return {
		report(subject, lines) {
			const text = lines.map((line) => line.text).join("\n");
			if (text === (lastTextBySubject.get(subject) ?? "")) return;

			if (text === "") lastTextBySubject.delete(subject);
			else lastTextBySubject.set(subject, text);
			for (const { level, text: message, fields } of lines) logger[level](message, fields);
		},
	};
}
