import type { Activity, Disk } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { anything, fromPlainData, integer, listOf, objectOf, text } from "../../../lib/json/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { decodeTool } from "./report.ts";
import type { ExpectedTool } from "./tool-list.ts";
import type { ToolLog } from "./tool-log.ts";

const saveIntervalMs = 5_000;

const fileBody = listOf(
	objectOf({ tool: anything, owner: text, configuration: text, endMinute: integer }, { ignoreUnknown: true }),
);

interface Dependencies {
	readonly log: ToolLog;
	readonly path: string;
	/** Without ACLs, tools have no owner, whatever they had before. */
	readonly hasAcls: boolean;
	readonly disk: Disk;
	readonly activity: Activity;
	readonly logger: Logger;
}

/**
 * Keeps the list of this machine's disco-template and disco-env processes in a file, so that a restart of the agent
 * does not hide one that has died or hangs. Returns a function that saves the list for the last time.
 */
export async function keepToolsFile(deps: Dependencies): Promise<() => Promise<void>> {
	const { log, path, hasAcls, disk, activity, logger } = deps;
	let saved = "[]";
	let savedVersion = -1;
	let hasWarned = false;

	try {
		const content = await disk.read(path);
		if (content !== undefined) saved = new TextDecoder().decode(content);
		log.expectTools(parseFile(saved).map((each) => (hasAcls ? each : { ...each, owner: "" })));
	} catch (error) {
		logger.warn(`${path} cannot be read, so tools that have stopped are not missed: ${errorMessage(error)}`);
	}

	async function save(): Promise<void> {
		const content = JSON.stringify(log.expectedTools());
		const version = log.toolsStateVersion;
		try {
			if (content !== saved) await disk.writeAtomic(path, Buffer.from(content));
			[saved, savedVersion, hasWarned] = [content, version, false];
		} catch (error) {
			if (!hasWarned) logger.warn(`failed to write ${path}; trying again: ${errorMessage(error)}`);
			hasWarned = true;
		}
	}

	const stopping = new AbortController();
	const saving = (async () => {
		while (!stopping.signal.aborted) {
			await activity.waitForTick(saveIntervalMs, stopping.signal);
			if (log.toolsStateVersion !== savedVersion || stopping.signal.aborted) await save();
		}
	})();

	return () => {
		stopping.abort();
		return saving;
	};
}

function parseFile(content: string): readonly ExpectedTool[] {
	return fileBody(fromPlainData(JSON.parse(content)), "tools").map(
		({ tool = null, owner = "", configuration, endMinute }) => ({
			tool: decodeTool(tool, "tool"),
			owner,
			configuration,
			endMinute,
		}),
	);
}
