import { appendFileSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { errorCode } from "../../lib/errors.ts";
import { type Allowance, estimateGrowth, limitPerHour, type Sample } from "./growth.ts";
import type { SoakProgram } from "./program.ts";

/** The measured values, and how much they may grow. */
const measures = {
	"heap MB": { once: 10, perHour: 4 },
	"resident MB": { once: 40, perHour: 20 },
	descriptors: { once: 30, perHour: 10 },
	"open resources": { once: 60, perHour: 20 },
	"socket queues KB": { once: 200, perHour: 100 },
	"disk MB": { once: 40, perHour: 10 },
} as const satisfies Readonly<Record<string, Allowance>>;
type Measure = keyof typeof measures;

const everyMs = 10_000;

interface Sampled {
	readonly program: SoakProgram;
	readonly dataDir?: string;
}

/** Measures all programs regularly, and writes the values to `samples.jsonl`. */
export class Samples {
	readonly #series = new Map<string, Map<Measure, Sample[]>>();
	readonly #file: string;
	readonly #programs: readonly Sampled[];
	#timer: NodeJS.Timeout | undefined;
	#isOver = false;

	constructor(dir: string, programs: readonly Sampled[]) {
		this.#file = join(dir, "samples.jsonl");
		this.#programs = programs;
		const next = () => {
			if (!this.#isOver) this.#timer = setTimeout(() => void this.#take().then(next), everyMs);
		};
		next();
	}

	/**
	 * Prints a table with each program's last value, its change per hour, and the limit for that change. Returns the
	 * values that grow too fast, and the programs that ran long enough to tell. Ignores the first `settlingMs`
	 * of each process.
	 */
	async end(
		settlingMs: number,
		say: (text: string) => void,
	): Promise<{ readonly tooFast: readonly string[]; readonly measured: readonly string[] }> {
		this.stop();
		await this.#take();
		const names = Object.keys(measures) as Measure[];
		const line = (name: string, cells: readonly string[]) =>
			say(`${name.padEnd(18)}${cells.map((cell) => cell.padStart(22)).join("")}`);
		line("growth an hour", names);

		const tooFast: string[] = [];
		const measured: string[] = [];

		for (const [program, series] of this.#series) {
			const cells = names.map((measure) => {
				const growth = estimateGrowth(series.get(measure) ?? [], settlingMs);
				if (growth === undefined) return "-";
				const limit = limitPerHour(measures[measure], growth.observedMs);
				const text = `${growth.last.toFixed(1)} ${growth.perHour < 0 ? "" : "+"}${growth.perHour.toFixed(1)}/${limit.toFixed(0)}`;
				if (growth.perHour > limit) tooFast.push(`${program}, ${measure}: from ${growth.first.toFixed(1)} to ${text}`);
				return text;
			});
			line(program, cells);
			if (cells.some((cell) => cell !== "-")) measured.push(program);
		}

		return { tooFast, measured };
	}

	stop(): void {
		this.#isOver = true;
		clearTimeout(this.#timer);
	}

	async #take(): Promise<void> {
		for (const { program, dataDir } of this.#programs) {
			const { life, pid } = program;
			const heap = await program.heap();
			if (heap === undefined || pid === undefined || program.pid !== pid) continue;
			const processUsage = readProcessUsage(pid);
			// The process was killed a moment ago.
			if (processUsage === undefined) continue;
			const atMs = performance.now();
			const values: Record<Measure, number> = {
				"heap MB": heap.dataBytes / 1e6,
				"open resources": Object.values(heap.resources).reduce((sum, count) => sum + count, 0),
				...processUsage,
				"disk MB": dataDir === undefined ? 0 : dirBytes(dataDir) / 1e6,
			};
			appendFileSync(
				this.#file,
				`${JSON.stringify({ program: program.name, life, atMs, ...values, ...heap.resources })}\n`,
			);
			const series = this.#series.get(program.name) ?? new Map<Measure, Sample[]>();
			this.#series.set(program.name, series);
			for (const measure of Object.keys(measures) as Measure[]) {
				const sample = { atMs, life, value: values[measure] };
				const previous = series.get(measure);
				if (previous === undefined) series.set(measure, [sample]);
				else previous.push(sample);
			}
		}
	}
}

type ProcessUsage = Pick<Record<Measure, number>, "resident MB" | "descriptors" | "socket queues KB">;

/** Linux returns these errors for a process that has exited. */
const endedCodes: ReadonlySet<string> = new Set(["ENOENT", "ESRCH", "EINVAL", "EACCES"]);

/** Returns a process's resource usage, or undefined if it has exited. */
function readProcessUsage(pid: number): ProcessUsage | undefined {
	try {
		return readRunningUsage(pid);
	} catch (error) {
		if (endedCodes.has(errorCode(error) ?? "")) return undefined;
		throw error;
	}
}

function readRunningUsage(pid: number): ProcessUsage {
	// The network namespace of the process has only its own sockets and those of the programs on the same machine.
	const queues = ["tcp", "udp"].flatMap((protocol) =>
		readFileSync(`/proc/${pid}/net/${protocol}`, "utf8")
			.split("\n")
			.slice(1)
			.map((line) => line.trim().split(/\s+/)[4]?.split(":") ?? [])
			.map((both) => both.reduce((sum, hex) => sum + Number.parseInt(hex, 16), 0)),
	);
	return {
		"resident MB": (Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1]) * 4_096) / 1e6,
		descriptors: readdirSync(`/proc/${pid}/fd`).length,
		"socket queues KB": queues.reduce((sum, bytes) => sum + bytes, 0) / 1e3,
	};
}

function dirBytes(dir: string): number {
	let sum = 0;
	for (const entry of readdirSync(dir, { recursive: true, withFileTypes: true })) {
		if (!entry.isFile()) continue;
		// Logs and snapshots can be replaced at any time.
		sum += statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.size ?? 0;
	}
	return sum;
}
