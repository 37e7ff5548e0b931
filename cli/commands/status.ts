import { setTimeout as pause } from "node:timers/promises";
import { DiscoError } from "../../lib/errors.ts";
import { outputWidth } from "../../lib/terminal/wrap.ts";
import type { ClusterStatus } from "../../protocol/api/index.ts";
import { fetchStatus } from "../../status/client/fetch-status.ts";
import { isReady } from "../../status/readiness.ts";
import { listFindings } from "../../status/text/finding.ts";
import { findingsToJson } from "../../status/text/report.ts";
import { formatClusterStatus } from "../../status/text/text.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { formatFlags, jsonText, wantsJson } from "../output/format.ts";
import { catchStopSignals } from "../signals.ts";

const exitCodes = { ok: 0, unknown: 1, warning: 1, failure: 2 } as const;
const statusNames = { ok: "healthy", unknown: "warning", warning: "warning", failure: "critical" } as const;
const intervalMsDefault = 2_000;
const waitMsMax = 300_000;
const clearScreen = "\u001b[H\u001b[J";

export const status = simpleCommand({
	usage: "[options]",
	about: `Show on one screen whether servers, agents, services, routes, tools and certificates are healthy, and what to do if not. Run "disco doctor" to also
check DNS, ports and every node.

The exit code is 0 when everything is healthy, 1 when there are only warnings or something is unknown, and 2 when something is
critical or the agent cannot be queried.`,
	examples: ["disco status", "disco status -watch", "disco status -format=json | jq .FailureTolerance"],
	flags: {
		watch: { kind: "bool", usage: "Repeat until Ctrl-C" },
		wait: { kind: "bool", usage: "Wait up to 5m until only lasting warnings remain, and then exit with 0" },
		interval: { kind: "duration", usage: "Interval between checks (default: 2s)" },
		...formatFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const json = wantsJson(values.format);
		const intervalMs = values.interval ?? intervalMsDefault;
		if (intervalMs <= 0) throw new DiscoError("FLAG_VALUE_INVALID", "option -interval must be greater than 0");
		if (values.wait && values.watch) throw new DiscoError("FLAG_VALUE_INVALID", "use either -wait or -watch");

		return withClient(values, io, async (client) => {
			if (values.wait) {
				const last = await waitUntilReady(() => fetchStatus(client), intervalMs, io);
				io.stdout(formatStatus(last, { json, io }));
				return isReady(last) ? exitCodes.ok : exitCodes[last.Status];
			}

			if (values.watch !== true) {
				const current = await fetchStatus(client);
				io.stdout(formatStatus(current, { json, io }));
				return exitCodes[current.Status];
			}

			const signals = catchStopSignals();
			try {
				while (!signals.signal.aborted) {
					const current = await fetchStatus(client);

					// In a terminal, clear the screen only after fetching, so that the old report stays visible until the new one
					// is ready. In a pipe, separate the reports with a timestamp.
					if (!json) io.stdout(io.columns === undefined ? `--- ${new Date().toISOString()}\n` : clearScreen);
					const text = formatStatus(current, { json, io });
					io.stdout(json || io.rows === undefined ? text : fitToScreen(text, io.rows));
					await pause(intervalMs, undefined, { signal: signals.signal }).catch(() => undefined);
				}
			} finally {
				signals.release();
			}
			return exitCodes.ok;
		});
	},
});

/** Returns the first status that is ready, or the last one within the time limit. It prints what it waits for. */
async function waitUntilReady(read: () => Promise<ClusterStatus>, intervalMs: number, io: CommandIo) {
	const endMs = performance.now() + waitMsMax;
	for (let printed = ""; ; ) {
		const current = await read();
		const leftMs = endMs - performance.now();
		if (isReady(current) || leftMs <= 0) return current;

		if (current.Headline !== printed) io.stderr(`Waiting: ${current.Headline}\n`);
		printed = current.Headline;
		await pause(Math.min(intervalMs, leftMs));
	}
}

function formatStatus(report: ClusterStatus, { json, io }: { readonly json: boolean; readonly io: CommandIo }): string {
	if (!json) return formatClusterStatus(report, { width: outputWidth(io), nowMs: Date.now() });

	const { Status, Headline, Overview, Unchecked, Problems } = report;
	const overviewFields = Overview && { ...Overview, Unchecked };
	return jsonText({
		Status: statusNames[Status],
		Headline,
		...overviewFields,
		Findings: findingsToJson(listFindings(report)),
		Problems,
	});
}

/** Truncates the text to the height of the screen, because its beginning would otherwise scroll away. */
function fitToScreen(text: string, rows: number): string {
	const lines = text.trimEnd().split("\n");
	// The text must be shorter than the screen, because the cursor occupies the last row.
	if (lines.length < rows) return text;

	const visible = lines.slice(0, Math.max(1, rows - 2));
	return `${visible.join("\n")}\n... ${lines.length - visible.length} more lines; run disco status to see them\n`;
}
