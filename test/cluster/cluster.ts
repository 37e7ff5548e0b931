import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type Client, createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { type AgentOptions, type AgentProcess, launchAgent } from "../support/agent-process.ts";
import { startEtcd } from "../support/etcd.ts";
import { eventually } from "../support/programs.ts";

/** An agent of the cluster, which can be stopped and started again. */
export class ClusterAgent {
	readonly name: string;
	readonly host: string;
	/** The `disco.js` that `start` runs, unless the options name another program. */
	build = program;
	readonly #args: readonly string[];
	readonly #options: AgentOptions;
	#program: AgentProcess | undefined;
	readonly client: Client;

	constructor(name: string, host: string, args: readonly string[], options: AgentOptions = {}) {
		this.name = name;
		this.host = host;
		this.#args = args;
		this.#options = options;
		this.client = createClient({ address: `${host}:8500` });
	}

	get serverAddress(): string {
		return `${this.host}:8300`;
	}

	output(): string {
		return this.#program?.output() ?? "";
	}

	start(): void {
		const { host, client } = this;
		const words = [process.execPath, this.build];
		this.#program = launchAgent([`-node=${this.name}`, ...this.#args], { words, host, client, ...this.#options });
	}

	/** Sends a signal that does not end the agent, such as SIGSTOP. */
	signal(name: NodeJS.Signals): void {
		this.#program?.child.kill(name);
	}

	/** Sends a signal, and resolves with the exit code or the signal name when the agent has exited. */
	async end(signal: NodeJS.Signals): Promise<number | string | undefined> {
		const ending = this.#program;
		this.#program = undefined;
		ending?.child.kill(signal);
		return ending?.ended;
	}
}

export interface TestCluster {
	readonly servers: readonly ClusterAgent[];
	/** An agent that is not a server. */
	readonly clientAgent: ClusterAgent;
	/** Waits for a leader and returns it; asks only the servers in `among`. */
	leader(among?: readonly ClusterAgent[]): Promise<ClusterAgent>;
	/**
	 * Resolves when the server responds and has caught up with the others. With access control, the token needs
	 * `operator:read`.
	 */
	isBack(server: ClusterAgent, token?: string): Promise<void>;
	close(): Promise<void>;
}

export interface ClusterOptions {
	/** `raft_multiplier`. Election tests use 1. The default, 5, keeps the leader stable on a busy machine. */
	readonly multiplier?: number;
	readonly args?: readonly string[];
	/** The `disco.js` of another build. */
	readonly build?: string;
	/**
	 * The parent of the agents' data directories, which are named after the agents. It is removed when the cluster is
	 * closed.
	 */
	readonly dir?: string;
	/**
	 * The address of the etcd in which the servers keep their log, instead of in data directories. If omitted,
	 * `DISCO_TEST_ENGINE=etcd` gives the test its own etcd.
	 */
	readonly engine?: string;
	/** Whether servers that use such an engine also have data directories. */
	readonly hasDisks?: boolean;
	/** Returns the command prefix for the agent at `PREFIX.number`. */
	readonly inside?: (number: number) => readonly string[];
}

/**
 * Starts three servers at `PREFIX.1` to `.3` and a client agent at `PREFIX.4`, all on the default ports. Resolves when
 * all respond.
 */
export async function startCluster(prefix: string, options: ClusterOptions = {}): Promise<TestCluster> {
	const {
		multiplier = 5,
		args = [],
		build = program,
		dir = temporaryDir(),
		inside = () => [],
		hasDisks = false,
	} = options;
	const etcd =
		options.engine === undefined && process.env["DISCO_TEST_ENGINE"] === "etcd"
			? await startEtcd({ members: 3, host: `${prefix}.9` })
			: undefined;
	const engine = options.engine ?? etcd?.url;
	const agent = (name: string, number: number, role: readonly string[]) => {
		const words = [
			...role,
			...[1, 2, 3].map((each) => `-retry-join=${prefix}.${each}`),
			"-retry-interval=500ms",
			"-log-level=info",
			"-hcl",
			`performance { raft_multiplier = ${multiplier} leave_drain_time = "1s" }`,
			...args,
		];
		const made = new ClusterAgent(name, `${prefix}.${number}`, words, { inside: inside(number), dir });
		made.build = build;
		return made;
	};
	const dataOf = (name: string) => `-data-dir=${join(dir, name)}`;
	const servers = [1, 2, 3].map((number) => {
		const store =
			engine === undefined
				? [dataOf(`s${number}`), "-bootstrap-expect=3"]
				: [...(hasDisks ? [dataOf(`s${number}`)] : []), `-engine=${engine}`, "-hcl", 'engine_lease = "5s"'];
		return agent(`s${number}`, number, ["-server", ...store]);
	});
	const clientAgent = agent("c1", 4, [dataOf("c1")]);
	const agents = [...servers, clientAgent];

	async function leader(among: readonly ClusterAgent[] = servers): Promise<ClusterAgent> {
		let found: ClusterAgent | undefined;
		const isKnown = async () => {
			for (const server of among) {
				const address = await server.client.status.leader().catch(() => "");
				found = servers.find((each) => each.serverAddress === address);
				if (found !== undefined && among.includes(found)) return true;
			}
			return false;
		};

		// With the default timeouts, each election round takes up to ten seconds.
		await eventually("a leader", isKnown, 60_000).catch((error: unknown) => {
			throw new Error(agents.map((each) => each.output()).join("\n"), { cause: error });
		});

		return found as ClusterAgent;
	}

	const cluster: TestCluster = {
		servers,
		clientAgent,
		leader,
		isBack: async (server, token) => {
			const healthy = async () => {
				if ((await server.client.status.leader()) === "") return false;
				const health = await server.client.operator.autopilotHealth(token === undefined ? {} : { token });
				// A server that was removed in the meantime gets its vote back after server_stabilization_time.
				const voters = health.Servers.filter(({ Voter }) => Voter);
				return health.Healthy && voters.length === servers.length;
			};
			const seen = eventually(`${server.name} is back`, healthy, 60_000);
			await seen.catch((error: unknown) => {
				throw new Error(server.output(), { cause: error });
			});
		},
		async close() {
			for (const each of agents) each.client.close();
			await Promise.all(agents.map((each) => each.end("SIGKILL")));
			await etcd?.stop();
			await rm(dir, { recursive: true, force: true });
		},
	};
	for (const each of agents) each.start();
	try {
		await leader();
		await eventually("all agents answer", async () => {
			await Promise.all(agents.map(({ client }) => client.kv.keys("")));
			return true;
		});
	} catch (error) {
		await cluster.close();
		throw error;
	}
	return cluster;
}
