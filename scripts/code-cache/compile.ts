/**
 * Stores V8's compiled code next to the built programs, so that they start faster:
 * `node dist/disco.compile.js [PROGRAM ...]`. V8 compiles a function only when it is called, so this script runs each
 * program with sample arguments against a fake agent.
 *
 * V8 can use the stored code only in the Node version that stored it, and with the same flags, so run this as the
 * programs will run. It does nothing if the stored code is already usable.
 */
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import v8 from "node:v8";
import type { Script } from "node:vm";
import { keepDebuggerClosed } from "../../lib/start/debugger.ts";
import { compile, compiledFileName, type runParts } from "../../lib/start/parts.ts";
import { packCompiled } from "../../lib/start/stored.ts";
import { prepareSampleRuns, programs, sampleResponse } from "./sample-runs.ts";

/** Timeout for one sample run. */
const runTimeoutMs = 60_000;

/**
 * The exports of dist/NAME.js, which starts a program. It exports them, instead of running the program, when another
 * script loads it.
 */
interface Starter {
	/** The file name of the program's main part. A built program is split into parts, which are loaded on demand. */
	readonly main: string;
	readonly run: (onCompiled: Parameters<typeof runParts>[3]) => void;
}

keepDebuggerClosed();
/** `--run PROGRAM ARGS...` is internal: this script starts itself that way for each sample run. */
const [first = "", ...others] = process.argv.slice(2);
if (first === "--run") runAndStore(others);
else {
	storeAll([first, ...others].filter((name) => name !== "")).catch((error: unknown) => {
		process.stderr.write(`failed to store compiled functions, so the programs start more slowly: ${error}\n`);
	});
}

function loadStarter(program: string): Starter {
	return require(join(__dirname, `${program}.js`)) as Starter;
}

/** Returns whether this version of Node can use the stored functions. */
function isStored(program: string): boolean {
	return compile(__dirname, loadStarter(program).main).cachedDataRejected === false;
}

/** Runs a program in this process and, when it exits, stores the functions that it has compiled. */
function runAndStore([program = "", ...args]: readonly string[]): void {
	const path = join(__dirname, `${program}.js`);

	// Keep the program from changing V8's flags. V8 rejects stored functions if the flags at the time of storing differ
	// from those at the next start.
	v8.setFlagsFromString = () => {};
	const scripts = new Map<string, Script>();
	process.argv.splice(1, process.argv.length, path, ...args);

	process.on("exit", () => {
		// Write the main part last, because `isStored` checks only that one. An interrupted run then does not count as
		// complete.
		for (const [part, script] of [...scripts].reverse()) {
			const file = join(__dirname, compiledFileName(part));
			const tempFile = `${file}.${process.pid}.new`;
			writeFileSync(tempFile, packCompiled(script.createCachedData()));
			renameSync(tempFile, file);
		}
	});

	loadStarter(program).run((part, script) => scripts.set(part, script));
}

/** Stores the compiled functions of the requested programs, or of all programs if the list is empty. */
async function storeAll(requested: readonly string[]): Promise<void> {
	const needsCompiling = (program: string) => existsSync(join(__dirname, `${program}.js`)) && !isStored(program);
	const pending = (requested.length > 0 ? requested : programs).filter(needsCompiling);
	if (pending.length === 0) return;

	const dir = mkdtempSync(join(tmpdir(), "disco-compile-"));
	const fakeAgent = createServer((request, response) => {
		const { status, text } = sampleResponse(request.url ?? "");
		response.writeHead(status, {
			"content-type": "application/json",
			"x-consul-index": "7",
			"x-consul-knownleader": "true",
		});
		response.end(text);
	});

	try {
		await new Promise<void>((resolve, reject) => fakeAgent.once("error", reject).listen(0, "127.0.0.1", resolve));
		const address = `127.0.0.1:${(fakeAgent.address() as AddressInfo).port}`;
		const runs = prepareSampleRuns(address, dir);
		for (const program of pending) for (const args of runs[program] ?? []) await runOnce([program, ...args], dir);
	} finally {
		fakeAgent.close();
		rmSync(dir, { recursive: true, force: true });
	}
}

/**
 * Performs one sample run in a child process. Ignores its output and exit code, because only the compiled functions are
 * needed.
 */
function runOnce(args: readonly string[], dir: string): Promise<void> {
	const env = { PATH: process.env["PATH"], HOME: dir };
	const child = spawn(process.execPath, [...process.execArgv, __filename, "--run", ...args], {
		cwd: dir,
		env,
		stdio: "ignore",
		timeout: runTimeoutMs,
	});
	return new Promise((resolve, reject) => {
		child.once("error", reject);
		child.once("close", () => resolve());
	});
}
