/**
 * Measures the time of `disco kv get x`, compared with a script that uses only node:http and with `consul kv get x`, in
 * alternating runs. Then measures the CPU time and the memory of an idle server of disco and of Consul.
 *
 *   npm run bench -- start     BENCH_ROUNDS=15 BENCH_SECONDS=30
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Agent, exchange, startAgent, toolsDir } from "./agents.ts";
import { comparison, figure } from "./report/cells.ts";
import { report } from "./report/table.ts";
import { cpuMs, residentMb } from "./template-agents.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 15);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 30);
const host = "127.0.55.4";

/** This is CommonJS, because importing node:http as an ES module also loads the code of `fetch`. */
const bareScript = `const { get } = require("node:http");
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

async function coldStart(): Promise<readonly (readonly string[])[]> {
	const dir = mkdtempSync(join(tmpdir(), "bench-start-"));
	const bare = join(dir, "bare.cjs");
	writeFileSync(bare, bareScript);

	const agent = await startAgent("disco", host);
	try {
		await exchange(host, "PUT", "/v1/kv/x", "1");

		const [alone, disco, consul]: [number[], number[], number[]] = [[], [], []];
		for (let round = 0; round < rounds; round++) {
			alone.push(runMs(process.execPath, [bare]));
			disco.push(runMs(process.execPath, ["dist/disco.js", "kv", "get", "x"]));
			consul.push(runMs(join(toolsDir, "consul"), ["kv", "get", "x"]));
		}
		return [
			["`kv get`", ...comparison("ms", disco, consul)],
			["the same request in a minimal Node script", figure("ms", alone), "", ""],
		];
	} finally {
		await agent.close();
		rmSync(dir, { recursive: true, force: true });
	}
}

async function idle(name: Agent["name"], address: string) {
	const agent = await startAgent(name, address);
	try {
		await setTimeout(5_000);
		// In its first minute, Node compiles the periodic tasks and shrinks its heap.
		const early = await percentOfCore(agent, 20);
		await setTimeout(35_000);
		const later = await percentOfCore(agent, seconds);
		return { early: [early], later: [later], memory: [residentMb(agent.process)] };
	} finally {
		await agent.close();
	}
}

async function percentOfCore(agent: Agent, durationS: number): Promise<number> {
	const beforeMs = cpuMs(agent.process);
	await setTimeout(durationS * 1_000);
	return (cpuMs(agent.process) - beforeMs) / durationS / 10;
}

const startRows = await coldStart();
const [disco, consul] = await Promise.all([idle("disco", "127.0.55.5"), idle("consul", "127.0.55.6")]);
report({
	name: "Start and idle server",
	head: ["", "disco", "Consul", "disco is"],
	rows: [
		...startRows,
		["idle server: share of a core in seconds 5 to 25", ...comparison("%", disco.early, consul.early)],
		["idle server: share of a core in its second minute", ...comparison("%", disco.later, consul.later)],
		["idle server: resident memory afterwards", ...comparison("MB", disco.memory, consul.memory)],
	],
});
process.exit(0);
