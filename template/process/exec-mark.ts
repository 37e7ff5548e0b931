import type { Clock } from "../../lib/env/index.ts";
import { resolveDestination } from "../../lib/node/destination.ts";
import { PendingMark } from "../../lib/node/pending-mark.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { ExecMark } from "../runner/index.ts";

/**
 * How long earlier attempts count. The `-exec` command often starts a server, so it must run every time disco-template
 * starts. This period is still long enough to break a loop in which the command restarts disco-template.
 */
const rememberedMs = 600_000;

/**
 * Returns the marker file `.NAME.exec.pending` next to the first destination, if `-exec` is a command that can be
 * retried.
 */
export function createExecMark(
	{ exec, templates, groups, once, dry, compat }: RuntimeConfig,
	clock: Clock,
	warn: (message: string) => void,
): ExecMark | undefined {
	const isCommand = exec?.mode === "command" || exec?.mode === "reload-word";
	if (!isCommand || once || dry || compat) return undefined;

	const file = [...templates, ...groups.flatMap((group) => group.templates)].find(
		({ destination, forEach }) => forEach === undefined && isPlainFile(destination),
	);
	if (file === undefined) return undefined;

	const mark = new PendingMark(`${file.destination}.exec`, warn);
	const isRecent = () => clock.nowMs() - (mark.writtenAtMs() ?? 0) < rememberedMs;

	return {
		path: mark.path,
		clear: () => mark.clear(),
		recordFor(texts) {
			const record = mark.recordFor([JSON.stringify([exec.command, exec.timeoutMs]), ...texts]);
			return { read: () => (isRecent() ? record.read() : 0), write: record.write };
		},
	};
}

function isPlainFile(destination: string): boolean {
	try {
		return destination !== "" && !resolveDestination(destination).isStream;
	} catch {
		// The first write reports why the destination cannot be used.
		return false;
	}
}
