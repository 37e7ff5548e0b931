import { open, rename, unlink } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { Client } from "../../client/index.ts";
import { ByteQueue } from "../../lib/collections/byte-queue.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { encodeTar } from "../../lib/formats/tar.ts";
import { describeFileError } from "../../lib/node/file-reason.ts";
import { diagnose } from "../../status/doctor/diagnose.ts";
import { hideSecretFields, hideSecrets } from "../../status/hide-secrets.ts";
import { findingsToJson } from "../../status/text/report.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { jsonText } from "../output/format.ts";

/** The API path for each file in the archive. */
const apiPathsByFile = {
	"agent.json": "/v1/agent/self",
	"host.json": "/v1/agent/host",
	"members.json": "/v1/agent/members",
	"services.json": "/v1/agent/services",
	"checks.json": "/v1/agent/checks",
	"nodes.json": "/v1/catalog/nodes",
	"autopilot.json": "/v1/operator/autopilot/health",
	"raft.json": "/v1/operator/raft/configuration",
} as const;

const durationMsDefault = 10_000;
const intervalMsDefault = 2_000;
/** Limits the size of the log in the archive. The end of a longer log is left out. */
const logBytesMax = 16 * 1024 * 1024;

export const debug = simpleCommand({
	usage: "[options]",
	about: `Collect diagnostics in one archive: the agent's configuration, host, members, services and checks, the findings of disco doctor, metrics,
and the log at debug level. KV values are not included; passwords and tokens are hidden.`,
	examples: ["disco debug -duration 1m -output incident"],
	flags: {
		duration: { kind: "duration", usage: "How long to collect metrics and logs (default: 10s)" },
		interval: { kind: "duration", usage: "Interval between metrics samples (default: 2s)" },
		output: {
			kind: "string",
			usage: "Name of the archive without .tar.gz (default: disco-debug-TIME)",
			placeholder: "path",
		},
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const durationMs = values.duration ?? durationMsDefault;
		const intervalMs = values.interval ?? intervalMsDefault;
		if (intervalMs <= 0 || intervalMs > durationMs) {
			throw new DiscoError("FLAG_VALUE_INVALID", "option -interval must be greater than 0 and at most -duration");
		}

		const output = `${values.output ?? `disco-debug-${Math.floor(Date.now() / 1_000)}`}.tar.gz`;
		const files = await withClient(values, io, async (client) => {
			// Fail early, with the reason, if the agent does not respond.
			await client.agent.self();
			const [log, metrics] = await Promise.all([
				followLog(client, durationMs),
				readMetrics(client, durationMs, intervalMs),
			]);
			return {
				...(await readAllEndpoints(client)),
				"doctor.json": await readFindings(client),
				"agent.log": log,
				...metrics,
			};
		});

		await writeArchive(output, files);
		io.stdout(`Saved: ${output} (${Object.keys(files).length} files)\n`);
		return 0;
	},
});

type Files = Readonly<Record<string, Uint8Array>>;

/**
 * Fetches an API path and hides the secrets in the response. If the request fails, the error message becomes the file's
 * content, because a partial archive is better than none.
 */
async function readEndpoint(client: Client, path: string): Promise<Uint8Array> {
	try {
		const { body } = await client.request({ path, timeoutMs: 10_000 });
		return Buffer.from(withoutSecrets(body.toString("utf8")));
	} catch (error) {
		return Buffer.from(`${path}: ${hideSecrets(errorMessage(error))}\n`);
	}
}

/**
 * Hides the secrets in a response body. A body that is not JSON, such as an error message, is treated as plain text.
 */
function withoutSecrets(body: string): string {
	try {
		return JSON.stringify(hideSecretFields(JSON.parse(body)), null, 2);
	} catch {
		return hideSecrets(body);
	}
}

/** Runs the checks of `disco doctor`, and returns its findings as JSON. */
async function readFindings(client: Client): Promise<Uint8Array> {
	const { findings } = await diagnose(client, { nowMs: Date.now, resolver: undefined, certificates: [] });
	return Buffer.from(jsonText(findingsToJson(findings)));
}

async function readAllEndpoints(client: Client): Promise<Files> {
	const entries = await Promise.all(
		Object.entries(apiPathsByFile).map(async ([name, path]) => [name, await readEndpoint(client, path)] as const),
	);
	return Object.fromEntries(entries);
}

/** Samples the metrics repeatedly. Each file is named after its offset in seconds, such as `metrics/0002s.json`. */
async function readMetrics(client: Client, durationMs: number, intervalMs: number): Promise<Files> {
	const files: Record<string, Uint8Array> = {};
	for (let atMs = 0; atMs < durationMs; atMs += intervalMs) {
		files[`metrics/${String(atMs / 1_000).padStart(4, "0")}s.json`] = await readEndpoint(client, "/v1/agent/metrics");
		await pause(intervalMs);
	}
	return files;
}

async function followLog(client: Client, durationMs: number): Promise<Uint8Array> {
	const end = new AbortController();
	const timer = setTimeout(() => end.abort(), durationMs);
	const chunks = new ByteQueue();
	let sizeBytes = 0;

	try {
		const response = await client.stream({
			path: "/v1/agent/monitor",
			query: { loglevel: "debug" },
			signal: end.signal,
		});
		for await (const chunk of response.body) {
			sizeBytes += chunk.length;
			if (sizeBytes <= logBytesMax) chunks.push(chunk);
		}
	} catch (error) {
		if (!end.signal.aborted) chunks.push(Buffer.from(`/v1/agent/monitor: ${errorMessage(error)}\n`));
	} finally {
		clearTimeout(timer);
	}

	// Hide secrets in the whole text, because a secret may span two chunks.
	return Buffer.from(hideSecrets(chunks.takeAll().toString("utf8")));
}

/** Writes the files as a .tar.gz archive. It uses a temporary file, so that a failure leaves no incomplete archive. */
async function writeArchive(output: string, files: Files): Promise<void> {
	const entries = Object.entries(files).map(([name, content]) => ({ name, pieces: [content] }));
	const archive = await promisify(gzip)(Buffer.concat([...encodeTar(entries, Date.now())]));

	const tempPath = `${output}.unfinished.${process.pid}`;
	try {
		const handle = await open(tempPath, "w", 0o600);
		try {
			await handle.writeFile(archive);
			await handle.sync();
		} finally {
			await handle.close();
		}
		await rename(tempPath, output);
	} catch (error) {
		await unlink(tempPath).catch(() => undefined);
		throw new DiscoError("FILE_UNWRITABLE", `${output} cannot be written: ${describeFileError(error)}`);
	}
}
