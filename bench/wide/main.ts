/**
 * Measures the CPU time of template functions, commands, the registrator, disco-env and health checks, at a usual size
 * and at ten times that, next to Consul and consul-template. bench/README.md describes the method. It
 * needs root, because it runs in a network of its own.
 *
 *   npm run bench -- wide [-seed NUMBER] [PATTERN...]
 *
 * A PATTERN is a regular expression for the names of rows, such as `toYAML` or `'^disco kv'`. Progress goes to
 * standard error.
 */
import { spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fakeRandom } from "../../lib/env/testing/fake-random.ts";
import { errorMessage } from "../../lib/errors.ts";
import { parseFlags } from "../../lib/options/flags.ts";
import { isolated } from "../../test/support/isolated.ts";
import { findProgram, toolsDir } from "../../test/support/tools.ts";
import { type Agent, startAgent } from "../agents.ts";
import { report } from "../report/table.ts";
import { checkRows, dockerAddress, startCheckTargets } from "./checks.ts";
import { commandRows } from "./commands.ts";
import { managementToken } from "./cpu.ts";
import { functionRows } from "./functions.ts";
import { type Result, resultTable } from "./results.ts";
import type { DataSet, Row } from "./row.ts";
import { registratorAndEnvRows } from "./tools.ts";

const { values, rest } = parseFlags(process.argv.slice(2), { seed: { kind: "string", usage: "Seed of the inputs" } });
const seed = Number(values.seed ?? randomInt(2 ** 31));
if (!Number.isSafeInteger(seed)) throw new Error(`-seed must be an integer (got "${values.seed}")`);

const pattern = new RegExp(rest.join("|"));
const allRows = [...functionRows, ...commandRows, ...registratorAndEnvRows, ...checkRows];
const selected = allRows.filter(({ name }) => pattern.test(name));
if (selected.length === 0)
	throw new Error(`no row matches; the rows are ${allRows.map(({ name }) => name).join("; ")}`);

const hosts = { disco: "127.0.77.1", consul: "127.0.77.2" };
const failures: string[] = [];

/** Measures rows at a new agent. A row that fails has no entry in the result. */
async function measureAt(name: Agent["name"], data: DataSet, size: number, rows: readonly Row[]) {
	const times = new Map<Row, number>();
	if (rows.length === 0) return times;

	const dir = mkdtempSync(join(tmpdir(), "bench-wide-"));
	const configFile = join(dir, "server.json");
	writeFileSync(configFile, JSON.stringify({ enable_script_checks: true }));
	const agent = await startAgent(name, hosts[name], { configFile, ...(data.hasAcl && { managementToken }) });

	try {
		const site = { agent, dir, size, newRandom: () => fakeRandom(seed) };
		await data.fill?.(site);
		for (const row of rows) {
			const label = `${row.name} (${name}, size ${size})`;
			try {
				const ms = await row.measure(site);
				times.set(row, ms);
				console.error(`${label}: ${ms.toPrecision(4)} ms`);
			} catch (error) {
				failures.push(`${label}: ${errorMessage(error).slice(0, 500)}`);
				console.error(failures.at(-1));
			}
		}
		return times;
	} finally {
		await agent.close();
		rmSync(dir, { recursive: true, force: true });
	}
}

/** Returns a function that gives a row's times at both sizes; undefined if one of its measurements has failed. */
async function measureSide(name: Agent["name"], data: DataSet, rows: readonly Row[]) {
	const withStart = rows.filter((row) => !row.excludesStart);
	const start = await measureAt(name, data, 1, withStart);
	const usual = await measureAt(name, data, data.size, rows);
	const large = await measureAt(name, data, 10 * data.size, rows);

	return (row: Row) => {
		const [startMs, usualMs, largeMs] = [row.excludesStart ? 0 : start.get(row), usual.get(row), large.get(row)];
		if (startMs === undefined || usualMs === undefined || largeMs === undefined) return undefined;
		return { usualMs: Math.max(usualMs - startMs, 0), largeMs: Math.max(largeMs - startMs, 0) };
	};
}

async function measureAll(): Promise<void> {
	console.log(`seed ${seed}`);
	await startCheckTargets();

	const results: Result[] = [];
	for (const data of new Set(selected.map((row) => row.data))) {
		const rows = selected.filter((row) => row.data === data);
		const withPeer = rows.filter((row) => row.hasPeer);
		const [disco, peer] = await Promise.all([measureSide("disco", data, rows), measureSide("consul", data, withPeer)]);

		for (const row of rows) {
			const [ours, theirs] = [disco(row), peer(row)];
			if (ours !== undefined)
				results.push({ row, ...ours, peerUsualMs: theirs?.usualMs, peerLargeMs: theirs?.largeMs });
		}
	}

	for (const failure of failures) console.log(`failed: ${failure}`);
	report(resultTable(results));
	process.exitCode = failures.length === 0 ? 0 : 1;
}

// No agent or tool may reach this machine's Docker, or anything else outside the benchmark.
if (process.env["BENCH_ISOLATED"] === undefined) {
	const variables = ["BENCH_ISOLATED=1", `DISCO_TOOLS=${toolsDir}`, `DOCKER_HOST=${dockerAddress}`];
	const node = [findProgram("node-shipped") ?? process.execPath, ...process.execArgv, ...process.argv.slice(1)];
	const [file = "", ...args] = isolated("env", ...variables, ...node).command;
	process.exitCode = spawnSync(file, args, { stdio: "inherit" }).status ?? 1;
} else {
	await measureAll();
}
