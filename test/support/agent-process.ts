import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import { onTestFinished, TestRunner } from "vitest";
import { type Background, background, whileRunning } from "./programs.ts";
import { programPath } from "./tools.ts";

/** The built program. */
export const program = resolve("dist/disco.js");

export type Maker = "disco" | "consul";

/** Returns the command that runs our built program or the real Consul. */
export const wordsOf = (maker: Maker): readonly string[] =>
	maker === "consul" ? [programPath("consul")] : [process.execPath, program];

export interface AgentOptions {
	/** The command that runs the program, such as `wordsOf("consul")` (default: the build of this checkout). */
	readonly words?: readonly string[];
	/** A prefix for that command, such as `nsenter`, that execs it elsewhere. */
	readonly inside?: readonly string[];
	/** The subcommand (default: `agent`). */
	readonly command?: readonly string[];
	/** The address for `-bind` and `-client`. */
	readonly host?: string;
	readonly env?: Readonly<Record<string, string | undefined>>;
	readonly cwd?: string;
	/** When the clean-up runs: after the current test, or after the last hook of the file (default). */
	readonly until?: "test" | "file";
	/** A directory that the clean-up removes. Several agents can share it, and a restart keeps it. */
	readonly dir?: string | undefined;
	/** A client that the clean-up closes. */
	readonly client?: { close(): void };
}

export interface AgentProcess extends Background {
	/** Resolves with the exit code or the name of the signal. */
	readonly ended: Promise<number | string>;
	/** Like `whileRunning`, and kills the agent if it does not become ready. */
	ready(what: string, isReady: () => unknown, timeoutMs?: number): Promise<void>;
}

/**
 * Starts an agent of disco or Consul. The caller may stop it, but does not have to: the clean-up kills all agents of
 * the test or file, waits until they have exited, and only then removes their directories. Benchmarks and scripts run
 * without Vitest, so they must clean up themselves.
 */
export function launchAgent(args: readonly string[], options: AgentOptions = {}): AgentProcess {
	const { words = wordsOf("disco"), inside = [], command = ["agent"], host } = options;
	const addresses = host === undefined ? [] : [`-bind=${host}`, `-client=${host}`];
	const [file = "", ...rest] = [...inside, ...words, ...command, ...addresses, ...args];

	const owned = agentsOf(options.until ?? "file");
	const started = background(file, rest, options);
	owned.push({ started, options });

	return {
		...started,
		ended: started.exited.then(({ code, signal }) => signal ?? code ?? -1),
		async ready(what, isReady, timeoutMs) {
			try {
				await whileRunning([started], what, isReady, timeoutMs);
			} catch (error) {
				await started.stop("SIGKILL");
				throw error;
			}
		},
	};
}

interface OwnedAgent {
	readonly started: Background;
	readonly options: AgentOptions;
}

/** The agents of each running test and file. */
const owners = new WeakMap<object, OwnedAgent[]>();

/** Returns the list of agents of the current test or file. The first call registers the clean-up of that list. */
function agentsOf(until: "test" | "file"): OwnedAgent[] {
	const file = currentFile();
	if (file === undefined) return [];

	const owner = until === "file" ? file : TestRunner.getCurrentTest();
	if (owner === undefined) throw new Error('no test is running; start the agent with until: "file"');
	const known = owners.get(owner);
	if (known !== undefined) return known;

	const agents: OwnedAgent[] = [];
	owners.set(owner, agents);
	// `afterAll` cannot be called once the tests run. These hooks run in reverse order, so the first one runs last.
	if (until === "file") TestRunner.getSuiteHooks(file).afterAll.unshift(() => cleanUp(agents));
	else onTestFinished(() => cleanUp(agents));
	return agents;
}

/** Returns the test file that is running; undefined outside of Vitest. */
function currentFile() {
	try {
		return TestRunner.getCurrentSuite().file;
	} catch {
		return undefined;
	}
}

async function cleanUp(owned: OwnedAgent[]): Promise<void> {
	const agents = owned.splice(0);
	for (const { options } of agents) options.client?.close();
	await Promise.all(agents.map(({ started }) => started.stop("SIGKILL")));

	for (const { options } of agents) {
		if (options.dir !== undefined) await rm(options.dir, { recursive: true, force: true, maxRetries: 3 });
	}
}
