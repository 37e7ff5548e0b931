/**
 * Measures the time of `disco kv get x`, compared with a script that uses only node:http and with `consul kv get x`, in
 * alternating runs. Then measures what an idle agent of disco and of Consul needs: CPU time, and resident and
 * proportional memory. It only prints the results.
 *
 *   node --import tsx bench/start.ts [idle]     BENCH_ROUNDS=15 BENCH_SECONDS=60
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Agent, exchange, startAgent, toolsDir } from "./agents.ts";
import { cpuMs } from "./process-figures.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 15);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 60);
const host = "127.0.55.4";

const bareScript = `import { get } from "node:http";
get("http://" + process.env.CONSUL_HTTP_ADDR + "/v1/kv/x", (answer) => {
	const chunks = [];
	answer.on("data", (chunk) => chunks.push(chunk));
	answer.on("end", () => process.stdout.write(Buffer.from(JSON.parse(Buffer.concat(chunks))[0].Value, "base64")));
});
`;

function runMs(program: string, args: readonly string[]): number {
	const startMs = performance.now();
	const { status, stderr } = spawnSync(program, args, { env: { ...process.env, CONSUL_HTTP_ADDR: `${host}:8500` } });
	if (status !== 0) throw new Error(`${program} ${args.join(" ")}: ${stderr}`);
	return performance.now() - startMs;
}

async function coldStart(): Promise<void> {
	const dir = mkdtempSync(join(tmpdir(), "bench-start-"));
	const bare = join(dir, "bare.mjs");
	writeFileSync(bare, bareScript);

	const agent = await startAgent("disco", host);
	try {
		await exchange(host, "PUT", "/v1/kv/x", "1");
		const commands: Readonly<Record<string, () => number>> = {
			"node:http alone": () => runMs(process.execPath, [bare]),
			"disco kv get x": () => runMs(process.execPath, ["dist/disco.js", "kv", "get", "x"]),
			"consul kv get x": () => runMs(join(toolsDir, "consul"), ["kv", "get", "x"]),
		};
		const figures = new Map<string, number[]>(Object.keys(commands).map((name) => [name, []]));
		for (let round = 0; round < rounds; round++) {
			for (const [name, run] of Object.entries(commands)) figures.get(name)?.push(run());
		}
		for (const [name, values] of figures) console.log(`${name.padEnd(16)} ${formatSpread(spread(values), " ms")}`);
		const bareMs = figures.get("node:http alone") ?? [];
		const above = (figures.get("disco kv get x") ?? []).map((ms, round) => ms - (bareMs[round] ?? Number.NaN));
		console.log(`disco above node:http, pair by pair: ${formatSpread(spread(above), " ms")}`);
	} finally {
		await agent.close();
		rmSync(dir, { recursive: true, force: true });
	}
}

async function idle(name: Agent["name"], address: string): Promise<void> {
	const agent = await startAgent(name, address);
	try {
		const atStart = memory(agent);
		await setTimeout(5_000);
		// In its first minute, Node compiles the periodic tasks and shrinks its heap.
		const early = await share(agent, 20);
		await setTimeout(35_000);
		const later = await share(agent, seconds);
		console.log(`${name.padEnd(7)} idle ${early} of a core in seconds 5 to 25, ${later} after the first minute`);
		console.log(`${name.padEnd(7)} memory at start ${atStart}, then ${memory(agent)}`);
	} finally {
		await agent.close();
	}
}

/** Returns the share of a core that an agent uses over the next `durationS` seconds. */
async function share({ process: { pid } }: Agent, durationS: number): Promise<string> {
	const beforeMs = cpuMs(pid);
	await setTimeout(durationS * 1_000);
	return `${((cpuMs(pid) - beforeMs) / durationS / 10).toFixed(2)} %`;
}

/**
 * Returns the resident memory and the proportional memory (PSS), which divides shared pages among the processes that
 * share them.
 */
function memory({ process: { pid } }: Agent): string {
	const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, "utf8");
	const mib = (field: string) => (Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(rollup)?.[1]) / 1024).toFixed(0);
	return `${mib("Rss")} MiB resident, ${mib("Pss")} proportional, ${mib("Private_Dirty")} private`;
}

if (process.argv[2] !== "idle") await coldStart();
await Promise.all([idle("disco", "127.0.55.5"), idle("consul", "127.0.55.6")]);
process.exit(0);
