import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, type ClientTls, createClient, kvBytes } from "../../client/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { signalGroup } from "../../lib/process/group.ts";
import { startScript } from "../../lib/process/start-script.ts";

/** The name of the user event with which `disco exec` announces a job. */
export const execEvent = "_rexec";

/** Payload of the event. It identifies the job's prefix in the KV store. */
export interface ExecAnnouncement {
	readonly Prefix: string;
	readonly Session: string;
}

/** The job, stored as JSON at `PREFIX/SESSION/job`. */
export interface ExecJob {
	/** A command line for the shell. Empty if the job has `Args` or a `Script`. */
	readonly Command?: string;
	/** A program and its arguments, run without a shell. */
	readonly Args?: readonly string[] | null;
	/**
	 * A script in base64, which is written to a file and executed. Like the fields above, it can be missing, because
	 * Consul's `exec` command omits the fields that it does not use.
	 */
	readonly Script?: string | null;
	/** How long the sender waits for more output, in nanoseconds. */
	readonly Wait: number;
}

/**
 * Output is written in chunks of up to this size. After `outputChunksMax` chunks, the rest of a job's output is
 * dropped.
 */
const outputChunkBytes = 4 * 1024;
const outputChunksMax = 4096;
/** The maximum number of jobs that run at the same time. */
const jobsMax = 8;
const exitCodeNotStarted = 127;

/**
 * Runs the commands that `disco exec` sends to this node. An event points to a job in the KV store. The agent writes
 * its acknowledgement, the output and the exit code next to the job. These keys are locked by the sender's session, so
 * that they are deleted with it. Runs only if `disable_remote_exec` is false.
 */
export function createRemoteExec(deps: {
	/** The address of this agent's HTTP API. */
	readonly address: string;
	/** TLS settings for an `https://` address. */
	readonly tls?: ClientTls;
	readonly node: string;
	/** Returns the agent's own token, which needs `key:write` on `_rexec/`. */
	readonly token: () => string;
	/** Calls `listener` with each user event for this agent, until the returned function is called. */
	readonly onEvent: (listener: (event: { readonly name: string; readonly payload: Uint8Array }) => void) => () => void;
	readonly env: Readonly<Record<string, string | undefined>>;
	readonly logger: Logger;
}): { close(): Promise<void> } {
	const { address, tls, logger, node, env } = deps;
	const stop = new AbortController();
	const running = new Set<Promise<void>>();

	async function run(announcement: ExecAnnouncement): Promise<void> {
		const token = deps.token();
		const client = createClient({
			address,
			...(tls === undefined ? {} : { tls }),
			...(token === "" ? {} : { token }),
		});

		try {
			await runJob(client, node, announcement, env, stop.signal);
		} catch (error) {
			logger.warn("remote command failed", { error: errorMessage(error) });
		} finally {
			client.close();
		}
	}

	const unsubscribe = deps.onEvent(({ name, payload }) => {
		const announcement = name === execEvent ? parseAnnouncement(payload) : undefined;
		if (announcement === undefined) return;
		if (running.size >= jobsMax) {
			logger.warn("rejected a remote command because too many are running", { limit: jobsMax });
			return;
		}

		const job = run(announcement).finally(() => running.delete(job));
		running.add(job);
	});

	return {
		async close() {
			unsubscribe();
			stop.abort();
			await Promise.all(running);
		},
	};
}

function parseAnnouncement(payload: Uint8Array): ExecAnnouncement | undefined {
	try {
		const { Prefix, Session } = JSON.parse(Buffer.from(payload).toString("utf8")) as Partial<ExecAnnouncement>;
		return typeof Prefix === "string" && typeof Session === "string" ? { Prefix, Session } : undefined;
	} catch {
		return undefined;
	}
}

async function runJob(
	client: Client,
	node: string,
	{ Prefix, Session }: ExecAnnouncement,
	env: Readonly<Record<string, string | undefined>>,
	signal: AbortSignal,
): Promise<void> {
	const found = (await client.kv.get(`${Prefix}/${Session}/job`)).value;
	if (found === undefined) return;
	const job = JSON.parse(kvBytes(found).toString("utf8")) as ExecJob;

	const put = (name: string, value: string | Uint8Array) =>
		client.kv.put(`${Prefix}/${Session}/${node}/${name}`, value, { acquire: Session });
	// The write fails if the sender's session has ended, in which case the job must not run.
	if (!(await put("ack", ""))) return;

	let chunkCount = 0;
	// The sender prints the chunks in the order of their names, so they are numbered with fixed-width hexadecimal
	// numbers.
	const exitCode = await runCommand(job, env, signal, async (outputChunk) => {
		if (chunkCount >= outputChunksMax) return;
		const chunkName = (chunkCount++).toString(16).padStart(5, "0");
		await put(`out/${chunkName}`, outputChunk);
	});
	await put("exit", String(exitCode));
}

/**
 * Runs a job's script, program or command line, and returns its exit code. The next chunk of a stream is read only
 * after `onOutput` has resolved.
 */
async function runCommand(
	job: ExecJob,
	env: Readonly<Record<string, string | undefined>>,
	signal: AbortSignal,
	onOutput: (outputChunk: Buffer) => Promise<void>,
): Promise<number> {
	const script = job.Script ?? "";
	const dir = script === "" ? undefined : await mkdtemp(join(tmpdir(), "disco-exec-"));
	try {
		let argv: readonly string[] = job.Args ?? [];
		if (dir !== undefined) {
			argv = [join(dir, "script")];
			await writeFile(argv[0] as string, Buffer.from(script, "base64"), { mode: 0o700 });
		} else if (argv.length === 0) argv = ["/bin/sh", "-c", job.Command ?? ""];
		const [program = "", ...args] = argv;

		// Do not start the program if the agent began to shut down while the job was being read.
		if (signal.aborted) return exitCodeNotStarted;
		// The sender can receive only an exit code, so the reason for a failed start is discarded.
		const started = await startScript(program, args, { env }).catch(() => undefined);
		if (started === undefined) return exitCodeNotStarted;

		const { child, outputs, ended } = started;
		const kill = () => {
			if (child.pid !== undefined) signalGroup(child.pid, "SIGKILL");
		};
		signal.addEventListener("abort", kill, { once: true });
		if (signal.aborted) kill();

		// Read the output no faster than it can be written to the KV store.
		await Promise.all(
			outputs.map(async (stream) => {
				for await (const chunk of stream as AsyncIterable<Buffer>) {
					for (let offset = 0; offset < chunk.length; offset += outputChunkBytes)
						await onOutput(chunk.subarray(offset, offset + outputChunkBytes));
				}
			}),
		);

		const { code } = await ended;
		signal.removeEventListener("abort", kill);
		return code ?? exitCodeNotStarted;
	} finally {
		if (dir !== undefined) await rm(dir, { recursive: true, force: true });
	}
}
