import { execFileSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Returns whether this process already runs in the network namespace of a private engine. */
export function isInsideEngine(): boolean {
	return process.env["DISCO_ENGINE"] !== undefined;
}

/**
 * Starts a private Docker engine, runs the `images` scripts against it, and then runs Node with the arguments `words`
 * in its network namespace.
 */
export function insidePrivateEngine(index: number, images: readonly string[], words: readonly string[]): void {
	const dir = join(mkdtempSync(join(tmpdir(), "bench-engine-")), "engine");
	const engine = (...args: string[]) =>
		execFileSync("bash", ["scripts/docker-engine.sh", ...args], { stdio: "inherit" });
	engine("start", dir, String(index));
	try {
		const env = { ...process.env, DISCO_ENGINE: dir };
		const inside = ["scripts/docker-engine.sh", "run", dir];
		for (const script of images) execFileSync("bash", [...inside, "bash", script], { env, stdio: "ignore" });
		execFileSync("bash", [...inside, process.execPath, "--import", "tsx", ...words], { env, stdio: "inherit" });
	} finally {
		engine("stop", dir);
	}
}
