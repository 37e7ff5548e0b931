import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { succeed } from "../../test/support/programs.ts";
import { type Agent, exchange, startAgent } from "../agents.ts";
import { putAll } from "../fill.ts";
import { spread } from "../statistics.ts";
import { cpuMs, dist, residentMb, stopProgram, tool, until, waitUntilIdle } from "../template-agents.ts";
import { measureAlternately, type Row, type Run, type Sample, type Stage } from "./rows.ts";

const watches = 1_000;
const instances = 10;
/** Two changes a second. */
const changeGapMs = 500;
/** A round has this many changes for each second of `BENCH_SECONDS`, so that it includes full garbage collections. */
const changesPerSecond = 10;

interface Program {
	readonly program: string;
	readonly words: readonly string[];
}

const programs: { readonly disco: Program; readonly peer: Program } = {
	disco: { program: process.execPath, words: [`${dist}/disco-template.js`] },
	peer: { program: tool("consul-template"), words: [] },
};

/** Templates with 1,000 watches, and the number of lines that they write. */
const sources = {
	services: {
		text: `{{ range services }}{{ range service .Name }}server {{ .Node }}-{{ .ID }} {{ .Address }}:{{ .Port }}
{{ end }}{{ end }}`,
		lines: watches * instances,
	},
	keys: {
		text: Array.from({ length: watches }, (_, number) => `{{ key "bench/${number}" }}\n`).join(""),
		lines: watches,
	},
} as const;

interface Files {
	readonly source: string;
	readonly destination: string;
	readonly lines: number;
}

/** The results of one run of a program, by metric name. */
type Samples = Readonly<Record<string, Sample>>;

/** One way to run both programs. Its rows show different metrics from the same runs. */
interface Trial {
	readonly agent: Agent["name"];
	readonly source: keyof typeof sources;
	readonly measure: (command: Program, agent: Agent, files: Files, run: Run) => Promise<Samples>;
	readonly rows: readonly (Row & { readonly figure: string })[];
}

function onceTrial(agent: Trial["agent"], source: Trial["source"]): Trial {
	const label = `\`-once\` with 1,000 ${source}, from a ${agent === "disco" ? "disco" : "Consul"} agent`;
	const rows = [{ name: `template-${source}-${agent}`, label, unit: "ms", figure: "time" }] as const;
	return { agent, source, measure: once, rows };
}

const changesTrial: Trial = {
	agent: "consul",
	source: "services",
	measure: changes,
	rows: (
		[
			["processor", "ms", "one change among 10,000 instances: CPU time"],
			["time", "ms", "one change among 10,000 instances: until the file is written"],
			["memory", "MB", "resident memory after these changes"],
		] as const
	).map(([figure, unit, label]) => ({ name: `template-change-${figure}`, label, unit, figure })),
};

const trials: readonly Trial[] = [
	changesTrial,
	onceTrial("consul", "services"),
	onceTrial("disco", "services"),
	onceTrial("consul", "keys"),
	onceTrial("disco", "keys"),
];

/**
 * Compares disco-template with consul-template. Both read from the same agent, which is a server with a data directory.
 */
export const template: Stage = {
	rows: trials.flatMap((trial) => trial.rows),
	async measure(wanted, run) {
		const isDue = (trial: Trial) => trial.rows.some((row) => wanted.includes(row));
		for (const kind of ["consul", "disco"] as const) {
			const chosen = trials.filter((trial) => trial.agent === kind && isDue(trial));
			if (chosen.length === 0) continue;
			const agent = await startAgent(kind, "127.31.3.1");
			try {
				await putAll(agent.host, watches * instances, (each) => instancePut(each, 1_000));
				await putAll(agent.host, watches, (number) => ({ path: `/v1/kv/bench/${number}`, body: "x".repeat(100) }));
				for (const trial of chosen) await measureTrial(trial, wanted, agent, run);
			} finally {
				await agent.close();
			}
		}
	},
};

async function measureTrial(trial: Trial, wanted: readonly Row[], agent: Agent, run: Run): Promise<void> {
	const dir = mkdtempSync(join(tmpdir(), "bench-template-"));
	try {
		const { text, lines } = sources[trial.source];
		const files = { source: join(dir, "t.ctmpl"), destination: join(dir, "out"), lines };
		writeFileSync(files.source, text);

		const { disco, peer } = await measureAlternately(run.rounds, programs, (command) => {
			rmSync(files.destination, { force: true });
			return trial.measure(command, agent, files, run);
		});
		for (const row of trial.rows.filter((each) => wanted.includes(each))) {
			const figureOf = (samples: Samples) => samples[row.figure] as Sample;
			run.record(row, { disco: disco.map(figureOf), peer: peer.map(figureOf) });
		}
	} finally {
		rmSync(dir, { recursive: true, force: true });
	}
}

function instancePut(number: number, port: number) {
	const [service, node] = [`s${Math.floor(number / instances)}`, number % instances];
	const Service = { ID: service, Service: service, Port: port };
	return {
		path: "/v1/catalog/register",
		body: JSON.stringify({ Node: `n${node}`, Address: `10.0.${node}.1`, Service }),
	};
}

function commandLine({ program, words }: Program, { host }: Agent, files: Files): readonly string[] {
	const options = ["-consul-addr", `${host}:8500`, "-template", `${files.source}:${files.destination}`];
	return [program, ...words, ...options, "-log-level", "err"];
}

async function once(command: Program, agent: Agent, files: Files): Promise<Samples> {
	const [program = "", ...words] = commandLine(command, agent, files);
	const beganMs = performance.now();
	await succeed(program, [...words, "-once"]);

	const value = performance.now() - beganMs;
	if (!isComplete(files)) throw new Error(`${program} -once has written an incomplete file`);
	return { time: { value } };
}

/** Each change uses a port that no instance has had before. */
let lastPort = 2_000;

/**
 * Starts the program, and changes one instance twice a second. Returns its CPU time per change, the median time from
 * sending a change until the file is replaced, and its memory at the end.
 */
async function changes(command: Program, agent: Agent, files: Files, run: Run): Promise<Samples> {
	const [program = "", ...words] = commandLine(command, agent, files);
	const child = spawn(program, words, { stdio: ["ignore", "ignore", "inherit"] });
	let replacedMs: number | undefined;

	const watcher = watch(dirname(files.destination), (_event, name) => {
		if (name === basename(files.destination)) replacedMs ??= performance.now();
	});

	try {
		await until(`${program}: the first file`, () => isComplete(files));
		await waitUntilIdle(child);
		const count = Math.ceil(run.seconds * changesPerSecond);
		const timesMs: number[] = [];
		const processorBeforeMs = cpuMs(child);
		for (let turn = 0; turn < count; turn++) {
			const port = ++lastPort;
			const { path, body } = instancePut((port * 71) % (watches * instances), port);
			replacedMs = undefined;
			const sentMs = performance.now();
			const { status, text } = await exchange(agent.host, "PUT", path, body);
			if (status !== 200) throw new Error(`failed to change an instance: ${status} ${text}`);
			await sleep(Math.max(0, sentMs + changeGapMs - performance.now()));
			await until(`${program}: change ${turn}`, () => replacedMs !== undefined);
			if (!readFileSync(files.destination, "utf8").includes(`:${port}\n`)) {
				throw new Error(`${program}: the file lacks change ${turn}`);
			}
			timesMs.push((replacedMs ?? Number.NaN) - sentMs);
		}
		return {
			processor: { value: (cpuMs(child) - processorBeforeMs) / count },
			time: { value: spread(timesMs).median },
			memory: { value: residentMb(child) },
		};
	} finally {
		watcher.close();
		await stopProgram(child);
	}
}

/** Returns whether the file has all its lines. The agent's own `consul` service may add one more. */
function isComplete({ destination, lines }: Files): boolean {
	return existsSync(destination) && readFileSync(destination, "utf8").split("\n").length > lines;
}
