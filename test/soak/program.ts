import { type ChildProcess, spawn } from "node:child_process";
import { createWriteStream, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";

const probe = resolve("test/soak/probe.cjs");
/** A program that does not reply within this time is stopped or very busy. */
const probeTimeoutMs = 5_000;

/** Memory after a garbage collection, and the number of open resources of each kind. */
export interface Heap {
	/** Excludes compiled code. */
	readonly dataBytes: number;
	readonly resources: Readonly<Record<string, number>>;
}

export interface ProgramOptions {
	readonly name: string;
	/** The directory for the program's log and its probe socket. */
	readonly dir: string;
	/** A command prefix that execs the program on another machine. */
	readonly inside: readonly string[];
	/** File and arguments for Node. */
	readonly words: () => readonly string[];
	readonly environment?: Readonly<Record<string, string>>;
	/** Called if the program exits without having been stopped. */
	readonly onUnexpectedEnd: (text: string) => void;
}

/** A program in the soak test, which can be stopped, frozen and restarted. Its output is appended to `NAME.log`. */
export class SoakProgram {
	readonly name: string;
	readonly logFile: string;
	/** Number of starts. Memory is only compared within one life. */
	life = 0;
	/** The CPU time of previous lives. */
	previousCpuMs = 0;
	#child: ChildProcess | undefined;
	#ended: Promise<void> = Promise.resolve();
	#expected = false;
	#isFrozen = false;
	readonly #options: ProgramOptions;

	constructor(options: ProgramOptions) {
		this.#options = options;
		this.name = options.name;
		this.logFile = join(options.dir, `${options.name}.log`);
	}

	/** The process ID, or undefined while the program is not running. */
	get pid(): number | undefined {
		return this.#child?.pid;
	}

	get isFrozen(): boolean {
		return this.#isFrozen;
	}

	log(): string {
		return readFileSync(this.logFile, "utf8");
	}

	start(): void {
		const { inside, words, environment, name, onUnexpectedEnd } = this.#options;
		const [command = "", ...args] = [...inside, process.execPath, ...words()];
		const log = createWriteStream(this.logFile, { flags: "a" });
		const child = spawn(command, args, {
			stdio: ["ignore", "pipe", "pipe"],
			env: { ...process.env, ...environment, NODE_OPTIONS: `--require=${probe}`, SOAK_PROBE: this.#probeSocket },
		});

		for (const stream of [child.stdout, child.stderr]) stream.pipe(log, { end: false });
		this.life++;
		this.#child = child;
		this.#expected = false;

		this.#ended = new Promise((done) => {
			child.on("close", (code, signal) => {
				log.end();
				if (this.#child === child) this.#child = undefined;
				if (!this.#expected) onUnexpectedEnd(`${name} ended by itself with ${signal ?? code}; see ${this.logFile}`);
				done();
			});
		});
	}

	async end(signal: NodeJS.Signals): Promise<void> {
		this.#expected = true;
		this.previousCpuMs += this.cpuMs();
		this.#child?.kill(signal);
		if (this.#isFrozen) this.thaw();
		await this.#ended;
	}

	signal(signal: NodeJS.Signals): void {
		this.#child?.kill(signal);
	}

	freeze(): void {
		this.#isFrozen = true;
		this.#child?.kill("SIGSTOP");
	}

	thaw(): void {
		this.#isFrozen = false;
		this.#child?.kill("SIGCONT");
	}

	/** Returns the CPU time of the current life. */
	cpuMs(): number {
		if (this.pid === undefined) return 0;
		const fields = readFileSync(`/proc/${this.pid}/stat`, "utf8")
			.replace(/^.*\) /s, "")
			.split(" ");
		return (Number(fields[11]) + Number(fields[12])) * 10;
	}

	/**
	 * Runs a garbage collection in the program. Returns undefined if the program does not reply in time. If `snapshot` is
	 * given, writes a heap snapshot to that path.
	 */
	async heap(snapshot = ""): Promise<Heap | undefined> {
		if (this.pid === undefined || this.#isFrozen) return undefined;
		const socket = connect(this.#probeSocket);
		if (snapshot === "") socket.setTimeout(probeTimeoutMs, () => socket.destroy());
		socket.on("error", () => undefined);
		socket.write(JSON.stringify({ snapshot }));
		try {
			return JSON.parse(await text(socket)) as Heap;
		} catch {
			return undefined;
		}
	}

	get #probeSocket(): string {
		return join(this.#options.dir, `${this.name}.sock`);
	}
}
