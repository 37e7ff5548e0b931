import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { writeFileAtomic } from "../../lib/node/index.ts";
import type { ReportedProblem } from "./rules.ts";

interface ReportedFile {
	/** The problems that were in the file at startup. */
	readonly stored: readonly ReportedProblem[];
	save(problems: readonly ReportedProblem[]): Promise<void>;
}

/**
 * Persists the reported problems across restarts. Errors are only logged, because the agent must still be able to
 * report a failed disk.
 */
export async function openReportedFile(dataDir: string, logger: Pick<Logger, "warn">): Promise<ReportedFile> {
	if (dataDir === "") return { stored: [], save: async () => {} };

	const path = join(dataDir, "notified.json");
	const warn = (verb: string, error: unknown) =>
		logger.warn(`failed to ${verb} ${path}, so messages may be repeated: ${errorMessage(error)}`);

	let lastSaved: readonly ReportedProblem[] = [];
	try {
		lastSaved = (JSON.parse(await readFile(path, "utf8")) as ReportedProblem[]).filter(
			({ Code, Subject, Text, Advice = "" }) =>
				[Code, Subject.Name, Text, Advice].every((field) => typeof field === "string"),
		);
	} catch (error) {
		if (errorCode(error) !== "ENOENT") warn("read", error);
	}

	return {
		stored: lastSaved,
		async save(problems) {
			if (problems.length === lastSaved.length && problems.every((problem, index) => problem === lastSaved[index]))
				return;
			lastSaved = problems;
			await writeFileAtomic(path, JSON.stringify(problems), { mode: 0o600 }).catch((error) => warn("write", error));
		},
	};
}
