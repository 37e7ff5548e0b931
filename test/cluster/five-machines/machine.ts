import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { type Background, background, type Outcome, outcome, succeed } from "../../support/programs.ts";

type Environment = Readonly<Record<string, string>>;

/**
 * Sets the host name and `/var/lib` of the new namespaces, and execs the command. Arguments: host name, directory,
 * command.
 */
const setupScript = 'echo "$1" >/proc/sys/kernel/hostname; mount --bind "$2/lib" /var/lib; shift 2; exec "$@"';

/**
 * A machine with its own network, host name, data directory and home directory, so that several agents can run here
 * with their defaults. Its programs inherit no environment variables from this process.
 */
export class Machine {
	readonly name: string;
	readonly home: string;
	readonly #inside: readonly string[];
	readonly #prefix: readonly string[];
	readonly #running = new Set<Background>();

	/** `inside` is the prefix that runs a command in the machine's network (`SeparateNetworks.inside`). */
	constructor(name: string, dir: string, inside: readonly string[]) {
		const own = join(dir, name);
		this.name = name;
		this.#inside = inside;
		this.home = join(own, "home");
		for (const each of ["home", "lib"]) mkdirSync(join(own, each), { recursive: true });
		const clean = ["env", "-i", `PATH=${process.env["PATH"]}`, `HOME=${this.home}`];
		this.#prefix = [...inside, "unshare", "--mount", "--uts", ...clean, "sh", "-ec", setupScript, "sh", name, own];
	}

	/** Starts a program that runs until it is stopped or `close` is called. */
	start(command: readonly string[], environment: Environment = {}): Background {
		const [program = "", ...args] = this.#words(command, environment);
		const started = background(program, args);
		this.#running.add(started);
		return started;
	}

	/** Runs a command and returns its output. Fails unless its exit code is 0. */
	run(command: readonly string[]): Promise<string> {
		const [program = "", ...args] = this.#words(command);
		return succeed(program, args);
	}

	/** Runs a command and accepts any exit code. */
	outcome(command: readonly string[]): Promise<Outcome> {
		const [program = "", ...args] = this.#words(command);
		return outcome(program, args, { timeoutMs: 120_000 });
	}

	/** Reads from the HTTP API of the machine's agent. */
	async get<Response>(path: string, token: string): Promise<Response> {
		const url = `http://127.0.0.1:8500/v1/${path}`;
		const [program = "", ...args] = [...this.#inside, "curl", "-sS", "--max-time", "5"];
		return JSON.parse(await succeed(program, [...args, "-H", `X-Consul-Token: ${token}`, url])) as Response;
	}

	/** Kills all programs without warning, like a power cut. */
	async close(): Promise<void> {
		await Promise.all([...this.#running].map((each) => each.stop("SIGKILL")));
	}

	#words(command: readonly string[], environment: Environment = {}): readonly string[] {
		return [
			...this.#prefix,
			"env",
			...Object.entries(environment).map(([name, value]) => `${name}=${value}`),
			...command,
		];
	}
}
