import type { Clock, Random } from "../../lib/env/index.ts";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseCommandLine } from "../config/command-line.ts";
import { buildConfig, type Config } from "../config/config.ts";
import { type Runner, startRunner } from "../runner/runner.ts";
import type { System } from "../runner/system.ts";
import type { SourceResponse } from "../variables/environment.ts";
import { ModelDisk } from "./disk.ts";
import { ModelProcess } from "./process.ts";

export const setups = {
	restart: ["app"],
	"restart with a file": ["-file=env", "app"],
	signal: ["-file=env", "-on-change=signal=HUP", "app"],
	command: ["-file=env", "-on-change=exec=apply"],
	"command without a file": ["-on-change=exec=apply", "app"],
	"command and child": ["-file=env", "-on-change=exec=apply", "app"],
} as const;
export type Setup = keyof typeof setups;

const configs = new Map<string, Config>();

export function configFor(args: readonly string[]): Config {
	const options = { environment: {}, client: {}, once: args.includes("-once"), compat: args.includes("-compat") };
	const config =
		configs.get(args.join()) ?? buildConfig(parseCommandLine(["-prefix=app", ...args], false).layer, options);
	configs.set(args.join(), config);
	return { ...config, changeLimits: { timeoutMs: 20_000, killTimeoutMs: 5_000 } };
}

type SessionOptions = Parameters<System["openSession"]>[0];

/**
 * A machine with disco-env, its program and the agent's key `A`. The program cannot work with a value that begins with
 * `bad`, and one that begins with `unusable` fits into no variable.
 */
export class World {
	readonly clock = new FakeClock();
	readonly disk = new ModelDisk();
	readonly random: Random;
	readonly config: Config;
	/** The value of each start of the child, and of each run of the command. */
	readonly loads: (string | undefined)[] = [];
	readonly exitCodes: number[] = [];
	value = "first";
	isAgentUp = true;
	/** The value with which the program works, or undefined if it is down. */
	served: string | undefined;
	commandFault: "fails" | "breaks" | "hangs" | "edits" | undefined;
	lacksResources = false;
	/** How long the program takes to exit after a bad value. */
	crashMs = 100;
	runner: Runner | undefined;
	#session: SessionOptions | undefined;
	#responses: readonly SourceResponse[] | undefined;
	#processes: ModelProcess[] = [];
	#command: ModelProcess | undefined;
	#life = new AbortController();

	constructor(config: Config, seed = 1) {
		this.config = config;
		this.random = fakeRandom(seed);
	}

	/** What `disco status` would warn of. */
	get warning(): string | undefined {
		return this.#session?.problem();
	}

	get isOk(): boolean {
		return this.runner?.status().isReady === true && this.warning === undefined;
	}

	get isCommandRunning(): boolean {
		return this.#command?.hasExited === false;
	}

	/** Whether a process is on its way to an exit, so that the tool cannot know the result yet. */
	get isBusy(): boolean {
		return this.isCommandRunning || this.#processes.some((each) => each.wasAskedToExit && !each.hasExited);
	}

	set(value: string): void {
		this.value = value;
		this.respond();
	}

	respond(): void {
		const session = this.#session;
		if (session === undefined || !this.isAgentUp) return;

		const pairs = [{ key: "app/A", value: Buffer.from(this.value), modifyIndex: 1 }];
		this.#responses = [{ kind: "prefix", source: session.config.sources[0], pairs } as SourceResponse];
		if (session.needsUpdate()) session.onChange();
	}

	/** Ends the tool like SIGKILL. The watchdog stops its child, and the service manager its command. */
	kill(): void {
		this.#life.abort();
		for (const each of this.#processes.splice(0)) each.kill();
		[this.runner, this.#session, this.#responses] = [undefined, undefined, undefined];
	}

	start(): void {
		this.kill();
		this.#life = new AbortController();
		const life = this.#life.signal;
		const clock: Clock = {
			nowMs: () => this.clock.nowMs(),
			monotonicMs: () => this.clock.monotonicMs(),
			after: (ms, run) => this.clock.after(ms, () => life.aborted || run()),
		};

		const secrets = { startTokenRenewal() {}, configure() {}, expiries: () => [], redactor: { redact: String } };
		const output = { logger: silentLogger, print() {}, onError() {} };
		const machine = { path: "", inheritedVariables: new Map(), system: this.#system(clock, life) };
		this.runner = startRunner(this.config, {
			...output,
			...machine,
			clock,
			random: this.random,
			secrets: secrets as never,
		});

		void this.runner.finished.then((code) => {
			if (life.aborted) return;
			this.exitCodes.push(code);
			this.kill();
		});
		this.respond();
	}

	/** The tool is told that Vault has replaced a secret. */
	replaceSecret(expiresInMs: number): void {
		this.#session?.onSecretReplaced(this.clock.monotonicMs() + expiresInMs);
	}

	#system(clock: Clock, life: AbortSignal): System {
		const whileAlive = () => (life.aborted ? new Promise<void>(() => {}) : Promise.resolve());
		const spawn = async () => {
			await whileAlive();
			const cause = Object.assign(new Error("no memory"), { code: "ENOMEM" });
			if (this.lacksResources) throw new DiscoError("COMMAND_NOT_STARTED", cause.message, { cause });

			const process = new ModelProcess(clock, this.random.next() * 3_000);
			this.#processes = [...this.#processes.filter((each) => !each.hasExited), process];
			return process;
		};

		return {
			openFile: (path) => this.disk.open(path, whileAlive),
			openSession: (options) => {
				[this.#session, this.#responses] = [options, undefined];
				return {
					responses: () => (life.aborted ? undefined : this.#responses),
					isFresh: () => this.isAgentUp && this.#responses !== undefined,
					isDegraded: () => false,
					secretResponses: () => [],
					problem: () => undefined,
					close() {},
				};
			},

			checkStart(_, variables) {
				if (String(variables.get("A")).startsWith("unusable")) throw new DiscoError("VARIABLE_UNUSABLE", "unusable");
			},
			startChild: async ({ variables }) => {
				const program = await spawn();
				this.#runChild(program, String(variables.get("A")), clock);
				return { name: "app", program, wasFile: true, ended: program.exited };
			},
			startCommand: async ({ variables }) => {
				const program = await spawn();
				this.#runCommand(program, this.config.file ? this.disk.value : String(variables.get("A")), clock);
				return program;
			},
		};
	}

	#runChild(child: ModelProcess, first: string, clock: Clock): void {
		const load = (value: string | undefined) => {
			this.loads.push(value);
			this.served = value;
			if (value?.startsWith("bad")) clock.after(this.crashMs, () => this.served === value && child.exit(1));
		};

		load(first);
		child.onReload = () => load(this.disk.value);
		child.onExit = () => {
			this.served = undefined;
		};
	}

	#runCommand(command: ModelProcess, value: string | undefined, clock: Clock): void {
		const fault = this.commandFault;
		this.#command = command;
		this.loads.push(value);

		clock.after(this.random.next() * 2_000, () => {
			if (command.hasExited) return;
			const works = value !== undefined && !value.startsWith("bad") && fault !== "breaks";
			if (fault !== "fails") this.served = works ? value : undefined;
			if (fault === "edits" && this.disk.text !== undefined) this.disk.text += "# edited\n";
			if (fault !== "hangs") command.exit(works && fault !== "fails" ? 0 : 1);
		});
	}
}
