import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { LoadedStructure } from "../../haproxy/loaded-mark.ts";
import { parseSectionServers, splitFile } from "../../haproxy/section.ts";
import type { DriverAccess } from "../../haproxy/settings.ts";
import { createModel, type Model } from "../../haproxy/testing/runtime-model.ts";

export interface TemplateSetup {
	/** The name of the template, of its key and of its file. */
	readonly name: string;
	/** The name of the program that its command reloads. */
	readonly program: string | undefined;
	readonly verifies: boolean;
	readonly rollsBack: boolean;
	readonly waits: boolean;
}

export interface Setup {
	readonly templates: readonly TemplateSetup[];
	readonly hasExec: boolean;
	/** Whether a failed command leaves its program stopped, as a restart does. */
	readonly restarts: boolean;
	/** Set if the only template is for HAProxy. With `blind`, its socket never works. */
	readonly haproxy: "socket" | "blind" | undefined;
}

export type Mode = "ok" | "fail" | "slow" | "hang" | "unverified" | "shortage";

/** What outlasts a run of the tool: the disk, and the programs that read it. */
export class Machine {
	readonly setup: Setup;
	readonly files = new Map<string, string>();
	/** The files that somebody has replaced and put back since the tool last looked. */
	readonly replaced = new Set<string>();
	/** The content of each marker file. */
	readonly marks = new Map<string, { readonly change: string; readonly used: number }>();
	/** The files that each running program has loaded. */
	readonly programs = new Map<string, ReadonlyMap<string, string | undefined>>();
	/** How commands behave now. */
	mode: Mode = "ok";
	runs = 0;
	#kills = 0;
	readonly #clock: Clock;
	readonly #say: (text: string) => void;
	#haproxy: { readonly model: Model; readonly startedAtMs: number } | undefined;
	#lastPid = 100;
	#loadedMark: LoadedStructure | undefined;

	constructor(setup: Setup, clock: Clock, say: (text: string) => void) {
		this.setup = setup;
		this.#clock = clock;
		this.#say = say;
	}

	/** Runs a command that makes a program read its files. A file with the word "syntax" is refused. */
	async runCommand(program: string): Promise<void> {
		const { mode } = this;
		if (mode === "shortage") throw shortage();

		this.runs++;
		const [files, kills] = [this.#read(program), this.#kills];
		await pause({ slow: 5_000, hang: 30_000 }[mode as string] ?? 50, this.#clock);
		if (kills !== this.#kills) throw new DiscoError("COMMAND_INTERRUPTED", "ended with its tool");
		this.#say(`${program}: ${mode} with ${JSON.stringify([...files.values()])}`);
		if (mode === "hang") throw new DiscoError("COMMAND_TIMEOUT", "timeout");
		if (mode !== "fail" && this.start(program, files)) return;

		if (this.setup.restarts) this.stop(program);
		throw new DiscoError("COMMAND_FAILED", "failed");
	}

	/** Fails for a file with the word "wrong". */
	async verify({ name, program = "" }: TemplateSetup): Promise<void> {
		if (this.mode === "shortage") throw shortage();

		await pause(50, this.#clock);
		const text = this.programs.get(program)?.get(name);
		if (this.mode === "unverified" || text === undefined || text.includes("wrong"))
			throw new DiscoError("COMMAND_FAILED", "not verified");
	}

	#read(program: string): ReadonlyMap<string, string | undefined> {
		const own = this.setup.templates.filter((each) => program === "exec" || each.program === program);
		return new Map(own.map(({ name }) => [name, this.files.get(name)]));
	}

	/** Starts or replaces a program. Returns false if it refuses its files. */
	start(program: string, files = this.#read(program)): boolean {
		const [text] = files.values();
		if ([...files.values()].some((each) => each?.includes("syntax"))) return false;
		if (this.setup.haproxy !== undefined && text === undefined) return false;

		this.programs.set(program, files);
		if (this.setup.haproxy !== undefined) this.#startHaproxy(text ?? "");
		return true;
	}

	/** Ends the running commands, as their watchdogs do when the tool is killed. */
	killCommands(): void {
		this.#kills++;
	}

	reboot(): void {
		for (const program of this.programs.keys()) this.stop(program);
	}

	stop(program: string): void {
		this.programs.delete(program);
		this.#haproxy = undefined;
	}

	#startHaproxy(text: string): void {
		const model = Object.assign(createModel("3.2.0"), { pid: ++this.#lastPid });
		const state = { checks: "on", agent: "none", connections: 0 } as const;
		for (const section of splitFile(text).sections) {
			const servers = parseSectionServers(section);
			model.backends.set(
				section.backend,
				servers.map((server) => ({ ...server, ...state, admin: server.state, initialWeight: server.weight })),
			);
		}
		this.#haproxy = { model, startedAtMs: this.#clock.monotonicMs() };
	}

	/** The ports to which HAProxy sends requests. */
	get servedPorts(): string {
		const servers = this.#haproxy?.model.backends.get("web") ?? [];
		const ports = servers.filter(({ admin, weight }) => admin === "ready" && weight > 0).map(({ port }) => port);
		return ports.sort((a, b) => a - b).join(" ");
	}

	get access(): DriverAccess {
		const ask = async (command: string) => {
			if (this.#haproxy === undefined || this.setup.haproxy === "blind")
				throw new DiscoError("HAPROXY_UNREACHABLE", "no socket");

			const { model, startedAtMs } = this.#haproxy;
			model.uptimeS = Math.floor((this.#clock.monotonicMs() - startedAtMs) / 1_000);
			return model.ask(command);
		};

		return {
			connect: () => ({ ask, close() {} }),
			readFile: (path) => this.files.get(path),
			openMark: () => ({
				read: () => this.#loadedMark,
				set: (loaded) => {
					this.#loadedMark = loaded;
				},
			}),
		};
	}
}

function shortage(): DiscoError {
	return new DiscoError("COMMAND_UNKNOWN", "not started", { cause: new DiscoError("EAGAIN", "no process") });
}
