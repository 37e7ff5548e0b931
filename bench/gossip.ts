/**
 * Measures the cost of membership: a real serf agent, a process with only disco's gossip, and a complete `disco agent`
 * are in the same pool of 100 and of 1,000 members. Prints the CPU time and resident memory of each while nothing
 * happens and while 100 events are sent. The other members are in one process (gossip-others.ts). Needs `serf`
 * (scripts/test-tools.sh) and a built dist/.
 *
 *   npm run bench -- gossip               all;  BENCH_SECONDS=20
 *   npm run bench -- gossip 100        one size
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { build } from "esbuild";
import { exchange, toolsDir } from "./agents.ts";
import { gossipPort } from "./gossip-pool.ts";
import { cpuMs, residentMb } from "./process-figures.ts";
import { comparison, figure, type Unit } from "./report/cells.ts";
import { report } from "./report/table.ts";

const seconds = Number(process.env["BENCH_SECONDS"] ?? 20);
const network = process.env["BENCH_NETWORK"] ?? "127.143";
const burst = 100;
/** Time for the pool to settle after the members have joined. */
const settleSeconds = 20;
const readySecondsMax = 240;

const dir = mkdtempSync(join(tmpdir(), "bench-gossip-"));
const own = (name: string) => join(dir, `${name}.mjs`);
await Promise.all(
	["gossip-member", "gossip-others"].map((name) =>
		build({ entryPoints: [`bench/${name}.ts`], outfile: own(name), bundle: true, platform: "node", format: "esm" }),
	),
);

/** A program that is measured. */
interface Measured {
	readonly name: string;
	readonly process: ChildProcess;
	/** Returns the number of members that it considers alive. */
	alive(): Promise<number>;
}

function run(program: string, args: readonly string[]): ChildProcess {
	return spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
}

/** Sends a line to the program and returns the next line that it prints. */
async function ask(
	process: ChildProcess,
	line: string,
): Promise<{ readonly alive: number; readonly [field: string]: number }> {
	const response = once(process.stdout as NodeJS.ReadableStream, "data");
	process.stdin?.write(`${line}\n`);
	return JSON.parse(String((await response)[0]));
}

async function startAll(
	count: number,
): Promise<{ readonly others: ChildProcess; readonly measured: readonly Measured[] }> {
	const others = run(process.execPath, [
		"--max-old-space-size=12000",
		own("gossip-others"),
		String(count - 3),
		network,
	]);

	await once(others.stdout as NodeJS.ReadableStream, "data");
	const first = `${network}.8.1`;
	const [serfHost, memberHost, agentHost] = [1, 2, 3].map((at) => `${network}.7.${at}`) as [string, string, string];
	const serfProgram = existsSync(join(toolsDir, "serf")) ? join(toolsDir, "serf") : "serf";
	const rpc = `-rpc-addr=${serfHost}:7373`;
	const serf = run(serfProgram, [
		"agent",
		"-node=serf",
		`-bind=${serfHost}:${gossipPort}`,
		rpc,
		"-log-level=err",
		`-join=${first}:${gossipPort}`,
	]);

	serf.stdout?.resume();
	const member = run(process.execPath, [own("gossip-member"), "member", memberHost, first]);
	const agent = run(process.execPath, [
		"dist/disco.js",
		...[
			"agent",
			"-node=agent",
			`-bind=${agentHost}`,
			`-client=${agentHost}`,
			`-data-dir=${join(dir, `agent-${count}`)}`,
		],
		...["-log-level=err", "-dns-port=-1", `-retry-join=${first}:${gossipPort}`],
	]);

	agent.stdout?.resume();
	return {
		others,
		measured: [
			{
				name: "serf 0.10.2",
				process: serf,
				alive: async () => {
					const asked = run(serfProgram, ["members", rpc, "-status=alive"]);
					let text = "";
					for await (const chunk of asked.stdout as NodeJS.ReadableStream) text += String(chunk);
					return text.split("\n").filter((line) => line !== "").length;
				},
			},
			{ name: "disco's gossip alone", process: member, alive: async () => (await ask(member, "")).alive },
			{
				name: "disco agent (client)",
				process: agent,
				alive: async () => {
					const { text } = await exchange(agentHost, "GET", "/v1/agent/members");
					return (JSON.parse(text) as { readonly Status: number }[]).filter(({ Status }) => Status === 1).length;
				},
			},
		],
	};
}

async function measure(count: number): Promise<void> {
	const { others, measured } = await startAll(count);
	try {
		const startMs = performance.now();
		for (const one of measured) {
			for (;;) {
				const alive = await one.alive().catch(() => 0);
				if (alive === count) break;
				if (performance.now() - startMs > readySecondsMax * 1_000)
					throw new Error(`${one.name} sees ${alive} of ${count} members`);
				await sleep(1_000);
			}
		}
		await sleep(settleSeconds * 1_000);
		const percentOfCore = async () => {
			const beforeMs = measured.map(({ process }) => cpuMs(process.pid));
			await sleep(seconds * 1_000);
			return measured.map(({ process }, at) => (cpuMs(process.pid) - (beforeMs[at] ?? 0)) / seconds / 10);
		};
		const idle = await percentOfCore();
		const [busy] = await Promise.all([percentOfCore(), ask(others, String(burst))]);
		const memory = measured.map(({ process }) => residentMb(process.pid));

		const row = (label: string, unit: Unit, [serf = 0, gossip = 0, agent = 0]: readonly number[]) => [
			label,
			...comparison(unit, [agent], [serf]),
			figure(unit, [gossip]),
		];
		report({
			name: `Gossip among ${count} members`,
			head: ["", "disco's client agent", "serf", "disco is", "disco's gossip alone"],
			rows: [
				row("share of a core, idle", "%", idle),
				row(`share of a core, with ${burst} events in ${seconds} s`, "%", busy),
				row("resident memory", "MB", memory),
			],
		});
	} finally {
		for (const { process } of measured) process.kill("SIGKILL");
		others.kill("SIGKILL");
	}
}

const [size] = process.argv.slice(2);
try {
	for (const count of size === undefined ? [100, 1_000] : [Number(size)]) await measure(count);
} finally {
	rmSync(dir, { recursive: true, force: true });
}
