import { execFileSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { succeed } from "../test/support/programs.ts";
import { toolsPath } from "../test/support/tools.ts";

/** The engines that a benchmark starts itself have index 0, so their networks differ from this one's. */
const engineIndex = "9";

/** Returns whether this process already runs in the network namespace of a private engine. */
export function isInsideEngine(): boolean {
	return process.env["DISCO_ENGINE"] !== undefined;
}

/** Starts a private Docker engine with the base images, and runs a script with its arguments in its namespace. */
export function insidePrivateEngine(words: readonly string[]): void {
	const dir = join(mkdtempSync(join(tmpdir(), "bench-engine-")), "engine");
	const env = { ...process.env, PATH: toolsPath, DISCO_ENGINE: dir };
	const engine = (...args: string[]) =>
		execFileSync("bash", ["scripts/docker-engine.sh", ...args], { env, stdio: "inherit" });

	engine("start", dir, engineIndex);
	try {
		engine("run", dir, "bash", "scripts/docker-images.sh");
		engine("run", dir, process.execPath, "--import", "tsx", ...words);
	} finally {
		engine("stop", dir);
	}
}

/** Builds the image disco-edge, or loads it if BENCH_IMAGE names an archive of `docker save disco-edge`. */
export async function provideEdgeImage(): Promise<void> {
	const archive = process.env["BENCH_IMAGE"];
	const build = ["build", "--network=host", "--target=edge", "-t", "disco-edge", "."];
	await succeed("docker", archive === undefined ? build : ["load", "-i", archive], { timeoutMs: 600_000 });
}
