import { setTimeout as sleep } from "node:timers/promises";
import { type ExecAnnouncement, type ExecJob, execEvent } from "../../agent/watch/index.ts";
import { type Client, kvText } from "../../client/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, serverFlags, withClient } from "../input/client-flags.ts";
import { catchStopSignals } from "../signals.ts";
import { validateNodeFilters } from "./event.ts";

const exitCodeCommandFailed = 2;
const sessionTtl = "15s";
const renewIntervalMs = 7_000;
/** Interval between polls for new output. */
const pollIntervalMs = 100;

/**
 * Runs a command on other agents. It stores the job in the KV store and announces it with an event. Each agent then
 * writes an acknowledgement, its output and its exit code next to the job.
 */
export const exec = simpleCommand({
	usage: "[options] COMMAND ... or -",
	about: `Run a command on every agent that allows it (disable_remote_exec = false) and print the output. With -, the command is a
script on standard input. The exit code is 2 if the command failed on any agent.

  disco exec -service=web uptime`,
	flags: {
		node: { kind: "string", usage: "Run only on nodes whose name matches this pattern", placeholder: "regex" },
		prefix: { kind: "string", usage: "Prefix of the keys that carry the job (default: _rexec)" },
		service: {
			kind: "string",
			usage: "Run only on nodes with a service whose name matches this pattern",
			placeholder: "regex",
		},
		shell: { kind: "bool", usage: "Run the command with a shell (default: true)" },
		tag: {
			kind: "string",
			usage: "Run only on nodes where the service from -service has a tag that matches this pattern",
			placeholder: "regex",
		},
		verbose: { kind: "bool", usage: "Print each step" },
		wait: { kind: "duration", usage: "Stop after this time without new output (default: 2s)" },
		"wait-repl": {
			kind: "duration",
			usage: "Time to wait for replication before notifying the agents (default: 200ms)",
		},
		...serverFlags,
		...clientFlags,
	},
	literal: "command",
	async run({ values, rest }, io) {
		requireArguments(rest, 1, Number.POSITIVE_INFINITY, "the COMMAND, or - for a script on standard input");
		const { node, service, tag } = values;
		validateNodeFilters({ node, service, tag });

		const waitMs = values.wait ?? 2_000;
		const script = rest[0] === "-" ? (await io.stdin()).toString("base64") : null;
		const usesShell = values.shell !== false;
		const job: ExecJob = {
			Command: script === null && usesShell ? rest.join(" ") : "",
			Args: script === null && !usesShell ? rest : null,
			Script: script,
			Wait: waitMs * 1_000_000,
		};
		const progress = (text: string) => {
			if (values.verbose === true) io.stderr(`${text}\n`);
		};

		return withClient(values, io, async (client) => {
			const prefix = values.prefix ?? "_rexec";
			// The job's keys are locked by this session, so they are deleted even if this process is killed.
			const session = await client.session.create({ Name: "disco exec", TTL: sessionTtl, Behavior: "delete" });
			const dir = `${prefix}/${session}/`;
			const renewTimer = setInterval(() => void client.session.renew(session).catch(() => undefined), renewIntervalMs);
			const signals = catchStopSignals();

			try {
				progress(`Session ${session} owns the job`);
				await client.kv.put(`${dir}job`, JSON.stringify(job), { acquire: session });
				await sleep(values["wait-repl"] ?? 200);

				const announcement: ExecAnnouncement = { Prefix: prefix, Session: session };
				await client.event.fire(execEvent, {
					payload: JSON.stringify(announcement),
					node,
					service,
					tag,
				});
				progress("Notified the agents");

				return await collectOutput(client, dir, { waitMs, signal: signals.signal, io, progress });
			} finally {
				signals.release();
				clearInterval(renewTimer);
				await client.kv.delete(dir, { recurse: true }).catch((error: unknown) => io.stderr(`${errorMessage(error)}\n`));
				await client.session.destroy(session).catch(() => undefined);
			}
		});
	},
});

/**
 * Prints the agents' output until none has arrived for `waitMs`, and returns the command's exit code. The keys below
 * `dir` are `NODE/ack`, `NODE/out/CHUNK` and `NODE/exit`.
 */
async function collectOutput(
	client: Client,
	dir: string,
	options: {
		readonly waitMs: number;
		readonly signal: AbortSignal;
		readonly io: CommandIo;
		readonly progress: (text: string) => void;
	},
): Promise<number> {
	const { io, waitMs, signal } = options;
	const seenKeys = new Set<string>();
	const reportedNodes = new Set<string>();
	const acknowledgedNodes = new Set<string>();
	const exitCodes = new Map<string, string>();
	let lastOutputAtMs = performance.now();

	while (!signal.aborted) {
		const polledAtMs = performance.now();
		for (const pair of (await client.kv.list(dir)).value) {
			if (seenKeys.has(pair.Key)) continue;
			seenKeys.add(pair.Key);

			const [node = "", kind] = pair.Key.slice(dir.length).split("/");
			// The key of the job itself has no second part.
			if (kind === undefined) continue;

			lastOutputAtMs = performance.now();
			if (kind === "ack") {
				acknowledgedNodes.add(node);
				options.progress(`${node} has started the command`);
			} else if (kind === "exit") {
				exitCodes.set(node, kvText(pair));
			} else {
				printOutputChunk(io, node, kvText(pair));
			}
		}

		printNewExitCodes(io, exitCodes, reportedNodes);

		// Wait twice as long while a command is still running, because it may print nothing for some time.
		const isStillRunning = acknowledgedNodes.size > exitCodes.size;
		const quietMsMax = isStillRunning ? waitMs * 2 : waitMs;
		// Measure up to the start of the last poll, not up to now. Otherwise, if this process was suspended after the poll,
		// it would give up without reading the output that arrived in the meantime.
		if (polledAtMs - lastOutputAtMs >= quietMsMax) break;
		await sleep(pollIntervalMs);
	}

	printSummary(io, exitCodes.size, acknowledgedNodes.size);
	const hasFailed = [...exitCodes.values()].some((code) => code !== "0");
	return hasFailed ? exitCodeCommandFailed : 0;
}

function printOutputChunk(io: CommandIo, node: string, text: string): void {
	for (const line of text.split("\n")) io.stdout(`    ${node}: ${line}\n`);
}

/** Prints the exit code of each node that is not yet in `reportedNodes`, and adds the node to that set. */
function printNewExitCodes(io: CommandIo, exitCodes: ReadonlyMap<string, string>, reportedNodes: Set<string>): void {
	for (const [node, code] of exitCodes) {
		if (reportedNodes.has(node)) continue;
		reportedNodes.add(node);
		io.stdout(`==> ${node}: finished with exit code ${code}\n`);
	}
}

function printSummary(io: CommandIo, completedCount: number, acknowledgedCount: number): void {
	io.stdout(`${completedCount} / ${acknowledgedCount} node(s) completed / acknowledged\n`);
	if (acknowledgedCount === 0) {
		io.stderr("No agent ran the command. Agents run it only if their configuration has disable_remote_exec = false\n");
	}
}
