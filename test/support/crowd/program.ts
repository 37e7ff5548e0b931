import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import type { CrowdOptions, CrowdReport } from "./index.ts";
import type { Command } from "./main.ts";

/** A crowd in another process. Its methods are those of `Crowd`. */
export interface CrowdProgram {
	report(): Promise<CrowdReport>;
	revisit(): Promise<CrowdReport>;
	stop(killed?: readonly string[]): Promise<CrowdReport>;
}

/**
 * Starts a crowd in another network. `node` is a command that runs Node there and passes its input on, such as
 * `nsenter --net=FILE node` or `docker run -i --rm IMAGE node`. The code is an argument, so no file is needed there.
 */
export async function startCrowdProgram(
	node: readonly string[],
	options: Omit<CrowdOptions, "onVisit" | "deliveries"> & { readonly deliveries?: string },
): Promise<CrowdProgram> {
	const [program = "", ...args] = [...node, "--input-type=module", "--eval", await bundle(), JSON.stringify(options)];
	const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
	await once(child, "spawn");
	const exited = once(child, "close");
	const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();

	async function readReport(): Promise<CrowdReport> {
		const line = await lines.next();
		if (line.done) throw new Error(`the crowd in "${node.join(" ")}" exited with ${(await exited)[0]}`);
		return JSON.parse(line.value);
	}

	async function send(command: Command): Promise<CrowdReport> {
		child.stdin.write(`${JSON.stringify(command)}\n`);
		return readReport();
	}

	async function stop(killed: readonly string[]): Promise<CrowdReport> {
		const report = await send({ name: "stop", killed });
		child.stdin.end();
		await exited;
		return report;
	}

	await readReport();
	let stopped: Promise<CrowdReport> | undefined;
	return {
		report: () => stopped ?? send({ name: "report" }),
		revisit: () => send({ name: "revisit" }),
		stop(killed = []) {
			stopped ??= stop(killed);
			return stopped;
		},
	};
}

async function bundle(): Promise<string> {
	const { outputFiles } = await build({
		entryPoints: [fileURLToPath(new URL("main.ts", import.meta.url))],
		bundle: true,
		write: false,
		format: "esm",
		platform: "node",
		target: "node20.19",
	});
	return outputFiles.map(({ text }) => text).join("");
}
