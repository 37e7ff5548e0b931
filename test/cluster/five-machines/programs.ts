import { join, resolve } from "node:path";
import { build } from "esbuild";
import { type Background, eventually } from "../../support/programs.ts";
import type { Machine } from "./machine.ts";
import type { Report } from "./program.ts";

/** How many successful requests prove that a program works. */
const enough = 6;

/** The programs that continuously use the cluster (program.ts), one on each machine. */
export class Programs {
	readonly #file: string;
	readonly #token: string;
	readonly #running = new Map<Machine, Background>();
	readonly #all: Background[] = [];

	private constructor(file: string, token: string) {
		this.#file = file;
		this.#token = token;
	}

	static async create(dir: string, token: string): Promise<Programs> {
		const file = join(dir, "program.mjs");
		await build({
			entryPoints: [resolve("test/cluster/five-machines/program.ts")],
			outfile: file,
			bundle: true,
			platform: "node",
			format: "esm",
			logLevel: "error",
		});
		return new Programs(file, token);
	}

	/** Starts the program on these machines, and waits until it works. */
	async start(...machines: readonly Machine[]): Promise<void> {
		for (const machine of machines) {
			const words = [process.execPath, this.#file, machine.name];
			const program = machine.start(words, { CONSUL_HTTP_TOKEN: this.#token });
			this.#running.set(machine, program);
			this.#all.push(program);
		}
		await this.progress();
	}

	/** Waits until each program has made some more successful requests. */
	async progress(): Promise<void> {
		const before = [...this.#running.values()].map((program) => ({ program, count: succeeded(program) }));
		await eventually("successful requests on every machine", () =>
			before.every(({ program, count }) => succeeded(program) >= count + enough),
		);
	}

	/** Lets the programs on these machines (default: all) exit after their last request. */
	async finish(machines: readonly Machine[] = [...this.#running.keys()]): Promise<void> {
		const ending = machines.flatMap((machine) => this.#running.get(machine) ?? []);
		this.forget(machines);
		for (const { child } of ending) child.kill("SIGTERM");
		await Promise.all(ending.map(({ exited }) => exited));
	}

	/** Stops tracking the programs on lost machines. */
	forget(machines: readonly Machine[]): void {
		for (const machine of machines) this.#running.delete(machine);
	}

	/** Returns the errors of attempts that were retried. */
	repeated(): readonly string[] {
		return this.#all.flatMap(reports).flatMap((report) => ("repeated" in report ? [report.repeated] : []));
	}

	/** Returns the errors of requests that failed despite retries. */
	failed(): readonly string[] {
		return this.#all.flatMap(reports).flatMap((report) => ("failed" in report ? [report.failed] : []));
	}

	/** Returns the number of successful requests. */
	succeeded(): number {
		return this.#all.reduce((sum, program) => sum + succeeded(program), 0);
	}
}

function succeeded(program: Background): number {
	const last = reports(program).findLast((report) => "succeeded" in report);
	return last?.succeeded ?? 0;
}

function reports(program: Background): readonly Report[] {
	// The last line may be incomplete.
	const lines = program.output().split("\n").slice(0, -1);
	return lines.map((line) => {
		try {
			return JSON.parse(line) as Report;
		} catch {
			return { failed: line };
		}
	});
}
