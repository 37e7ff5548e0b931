import type { Clock } from "../../../lib/env/index.ts";
import type { Disk, Paths } from "./disk.ts";
import { version, Worker } from "./worker.ts";

/** A Unix socket. Its file can be renamed, and stays after it has been closed. */
export interface Socket {
	isOpen: boolean;
	/** The socket of another master from which this one was taken with `-x`. Both accept connections at its path. */
	readonly sharedWith?: Socket | undefined;
	handle(request: string, reply: (text: string) => void): void;
}

export interface MasterDependencies {
	readonly clock: Clock;
	readonly disk: Disk;
	readonly paths: Paths;
	readonly sockets: Map<string, Socket>;
	readonly nextPid: () => number;
	/** Returns how long a step of a start or reload takes. */
	readonly durationMs: (step: "exec" | "read" | "load") => number;
	readonly refusesFile: () => boolean;
}

/** The master process of HAProxy 3.2. It replies while its worker loads, but not while it re-executes itself. */
export class Master {
	readonly pid: number;
	readonly #dependencies: MasterDependencies;
	readonly #onExit: (reason: string) => void;
	readonly #inherited: Socket | undefined;
	#workers: Worker[] = [];
	#state: "executing" | "loading" | "loaded" | "failed" | "exited" = "executing";
	#newestPid = 0;
	#reloads = 0;
	#socket: Socket | undefined;
	#workerSocket: Socket | undefined;

	constructor(dependencies: MasterDependencies, inherited: Socket | undefined, onExit: (reason: string) => void) {
		this.pid = dependencies.nextPid();
		this.#dependencies = dependencies;
		this.#inherited = inherited;
		this.#onExit = onExit;
		void this.#load();
	}

	/** The workers that have opened their listeners, and have not exited. */
	get workers(): readonly Worker[] {
		return this.#workers;
	}

	signal(signal: "SIGUSR1" | "SIGKILL"): void {
		if (signal === "SIGKILL") this.#exit(signal);
		else if (!this.#isBusy) this.#stopWorkers();
		this.reap();
	}

	/** Removes the workers that have finished their requests. The master exits after the last one. */
	reap(): void {
		this.#workers = this.#workers.filter(({ hasExited }) => !hasExited);
		if (this.#workers.length === 0 && !this.#isBusy) this.#exit("code 0");
	}

	get #isBusy(): boolean {
		return this.#state === "executing" || this.#state === "loading";
	}

	/** Starts a worker with the files on disk. Resolves to whether it started. */
	async #load(): Promise<boolean> {
		const { clock, disk, paths, sockets, nextPid, refusesFile } = this.#dependencies;
		this.#state = "executing";
		close(this.#socket);
		for (const worker of this.#workers) worker.replacedSinceMs ??= clock.monotonicMs();

		if (!(await this.#survives("exec"))) return false;
		this.#state = "loading";
		this.#newestPid = nextPid();
		this.#socket = { isOpen: true, handle: (request, reply) => this.#handle(request, reply) };
		sockets.set(paths.master, this.#socket);

		if (!(await this.#survives("read"))) return false;
		const worker = refusesFile() ? undefined : new Worker(this.#newestPid, disk, paths, clock);

		if (!(await this.#survives("load"))) return false;
		this.#state = worker === undefined ? "failed" : "loaded";
		if (worker === undefined) {
			if (this.#workers.length === 0) this.#exit("code 1");
			return false;
		}

		this.#stopWorkers();
		worker.listeningSinceMs = clock.monotonicMs();
		this.#workers.push(worker);
		this.#workerSocket = {
			isOpen: true,
			sharedWith: this.#inherited,
			handle: (request, reply) => reply(worker.execute(request.slice(0, -1))),
		};
		sockets.set(paths.socket, this.#workerSocket);
		this.reap();
		return true;
	}

	/** Waits for a step, and returns whether the master is still running. */
	#survives(step: "exec" | "read" | "load"): Promise<boolean> {
		const { clock, durationMs } = this.#dependencies;
		return new Promise((resolve) => clock.after(durationMs(step), () => resolve(this.#state !== "exited")));
	}

	#stopWorkers(): void {
		for (const worker of this.#workers) worker.stop();
		close(this.#workerSocket);
	}

	#exit(reason: string): void {
		if (this.#state === "exited") return;
		this.#stopWorkers();
		this.#workers = [];
		this.#state = "exited";
		close(this.#socket);
		this.#onExit(reason);
	}

	#handle(request: string, reply: (text: string) => void): void {
		const commands = request.split("; ").slice(0, -1);

		if (commands[0] !== "reload") reply(commands.map((command) => this.#execute(command)).join(""));
		else if (this.#isBusy) reply("Success=0\n--\nAnother reload is still in progress.\n\n");
		else {
			this.#reloads++;
			void this.#load().then((runs) => reply(`Success=${Number(runs)}\n--\n${this.#startupLogs()}`));
		}
	}

	#execute(command: string): string {
		if (command === "show proc") return this.#processes();
		if (command === "show startup-logs") return this.#startupLogs();

		const [, pid, rest = ""] = /^@!(\d+) (.*)/.exec(command) ?? [];
		const worker = this.#workers.find((each) => each.pid === Number(pid));
		return worker?.execute(rest) ?? `Can't find the target PID matching the prefix '@!${pid}'\n`;
	}

	#processes(): string {
		const line = (pid: number) => `${pid} worker 0 0d00h00m01s ${version}\n`;
		const failed = Number(this.#state === "failed");
		const old = this.#workers.filter(({ pid }) => pid !== this.#newestPid);

		return [
			`#<PID> <type> <reloads> <uptime> <version>\n`,
			`${this.pid} master ${this.#reloads} [failed: ${failed}] 0d00h00m01s ${version}\n`,
			`# workers\n${failed ? "" : line(this.#newestPid)}`,
			old.length > 0 ? `# old workers\n${old.map(({ pid }) => line(pid)).join("")}` : "",
			"\n",
		].join("");
	}

	#startupLogs(): string {
		const outcomes: Record<string, string> = { loaded: "Loading success.\n", failed: "Failed to load worker\n" };
		return `Initializing new worker (${this.#newestPid})\n${outcomes[this.#state] ?? ""}\n`;
	}
}

function close(socket: Socket | undefined): void {
	if (socket !== undefined) socket.isOpen = false;
}
