import type { Clock } from "../../lib/env/index.ts";
import { resolveDestination } from "../../lib/node/destination.ts";
import { PendingMark } from "../../lib/node/pending-mark.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { ExecMark } from "../runner/index.ts";

/**
 * The command of `-exec` often starts a server, so it runs at every start of disco-template. Earlier attempts count only
 * for this time, which is enough to end a loop in which the command restarts disco-template.
 */
const rememberedMs = 600_000;

/** Returns the mark `.NAME.exec.pending` next to the first destination, if `-exec` is a command that is retried. */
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
