/**
 * Measures every figure of bench/README.md, and writes that page and its excerpts in the manual and the README. It
 * builds the programs and the image first, and runs everything on the Node that we ship. Needs root,
 * `npm run tools -- bench` and a quiet machine.
 *
 *   npm run bench -- all          takes 75 to 100 minutes on two cores
 *   npm run bench -- all resume   continues an interrupted run, unless the machine or the build has changed
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { toolsDir, toolsPath } from "../test/support/tools.ts";
import { headlineTable } from "./report/headlines.ts";
import { describeMachine, waitUntilQuiet } from "./report/machine.ts";
import { benchmarksPath, summaryPath, withTables } from "./report/pages.ts";
import { summaryTables } from "./report/summary.ts";
import type { Table } from "./report/table.ts";

/** The arguments of `npm run bench` for each part. */
const parts = [
	"mission",
	"edge-scale",
	"agent template",
	"secrets",
	"secret-keys",
	"agent server client",
	"agent large",
	"agent kv-put-1 kv-put-64 dns-a dns-srv-10 wake-5000",
	"agent load-keys memory-services",
	"cluster",
	"start",
	"gossip 1000",
	"edge throughput posts starts replacements",
	"plain-route",
	"machines",
	"idle",
	"traffic disco traefik traefik-tuned caddy-tuned",
	"deploy one bad compose",
];

const dir = resolve(".disco/benchmarks");
const [image, fingerprintFile] = [join(dir, "disco-edge.tar"), join(dir, "fingerprint")];
const nodeDir = join(toolsDir, "node/bin");

// Settings for single benchmarks would make the figures differ from the page's methods.
const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("BENCH_"));
const environment = { ...Object.fromEntries(inherited), PATH: [nodeDir, toolsPath].join(delimiter) };

const machine = describeMachine();
if (process.argv[2] !== "resume") startRun();
else if (!existsSync(fingerprintFile) || readFileSync(fingerprintFile, "utf8") !== fingerprint())
	throw new Error("there is no run with this machine and this build; start a new one with npm run bench -- all");

const tables = [machine];
for (const part of parts) tables.push(...(await measure(part)));

writeFileSync(benchmarksPath, withTables(readFileSync(benchmarksPath, "utf8"), tables));
writeFileSync(summaryPath, withTables(readFileSync(summaryPath, "utf8"), summaryTables(tables)));
writeFileSync("README.md", withTables(readFileSync("README.md", "utf8"), [headlineTable(tables)]));
console.log(`Wrote ${benchmarksPath}, ${summaryPath} and README.md.`);

function startRun(): void {
	rmSync(dir, { recursive: true, force: true });
	mkdirSync(dir, { recursive: true });

	runNode(["scripts/build.mjs"]);
	runNode(["--import", "tsx", "bench/save-image.ts", image]);
	writeFileSync(fingerprintFile, fingerprint());
}

/** Returns the tables of a part, and measures them first unless this run already has them. */
async function measure(part: string): Promise<readonly Table[]> {
	const file = join(dir, `${part}.jsonl`);
	if (!existsSync(file)) {
		console.log(`\nnpm run bench -- ${part}`);
		await waitUntilQuiet();

		const unfinished = `${file}.new`;
		writeFileSync(unfinished, "");
		const args = ["--import", "tsx", "scripts/run.ts", "bench", ...part.split(" ")];
		runNode(args, { BENCH_TABLES: unfinished, BENCH_IMAGE: image });
		renameSync(unfinished, file);
	}

	const lines = readFileSync(file, "utf8").trim().split("\n");
	return lines.map((line) => JSON.parse(line) as Table);
}

function runNode(args: readonly string[], variables: Readonly<Record<string, string>> = {}): void {
	execFileSync(join(nodeDir, "node"), args, { env: { ...environment, ...variables }, stdio: "inherit" });
}

/** Identifies the machine and the built programs. */
function fingerprint(): string {
	const hash = createHash("sha256").update(JSON.stringify(machine));
	for (const name of readdirSync("dist").toSorted())
		if (/\.c?js$/.test(name)) hash.update(readFileSync(join("dist", name)));
	return hash.digest("hex");
}
