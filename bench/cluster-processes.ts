import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exchange, toolsDir } from "./agents.ts";
import { formatSpread, spread } from "./statistics.ts";

process.env["PATH"] = `${toolsDir}:${process.env["PATH"] ?? ""}`;

type Program = "disco" | "consul";

/** An agent in a cluster. After it has been killed, it can be restarted with the same data directory. */
export interface Agent {
	readonly host: string;
	process: ChildProcess;
	start(): void;
}

/** Three servers and a client agent with data directories, each on its own address with the default ports. */
export interface Cluster {
	readonly name: Program;
	readonly servers: readonly Agent[];
	readonly client: Agent;
	leader(): Promise<Agent>;
	/** Returns the log lines of all agents. */
	logs(): string;
	close(): Promise<void>;
}

/** Polls the condition every 50 ms until it holds. */
export async function until(what: string, holds: () => Promise<boolean>, timeoutMs = 60_000): Promise<void> {
	const deadlineMs = performance.now() + timeoutMs;
	while (!(await holds().catch(() => false))) {
		if (performance.now() > deadlineMs) throw new Error(`not within ${timeoutMs} ms: ${what}`);
		await new Promise((resolve) => setTimeout(resolve, 50));
	}
}

/**
 * Starts a cluster, and resolves when the client agent accepts writes. `first` is the number of the first of four
 * addresses in `network`.0/24.
 */
export async function startCluster(
	name: Program,
	first: number,
	{
		multiplier = 1,
		hcl = "",
		network = "127.31.1",
		logLevel = "error",
		engine,
	}: {
		readonly multiplier?: number;
		readonly hcl?: string;
		readonly network?: string;
		readonly logLevel?: string;
		/** The address of etcd, if disco's servers should keep their log there instead of in their data directories. */
		readonly engine?: string;
	} = {},
): Promise<Cluster> {
	const dir = mkdtempSync(join(tmpdir(), `bench-cluster-${name}-`));
	const program = name === "disco" ? [process.execPath, "dist/disco.js"] : ["consul"];
	const hosts = [0, 1, 2, 3].map((number) => `${network}.${first + number}`);
	const agents = hosts.map((host, number): Agent => {
		const store = engine === undefined ? "-bootstrap-expect=3" : `-engine=${engine}`;
		const role = number < 3 ? ["-server", store] : [];
		const agent: Agent = {
			host,
			process: undefined as unknown as ChildProcess,
			start() {
				const log = openSync(join(dir, `log-${number}`), "a");
				const own = [`-node=n${number}`, `-data-dir=${join(dir, `data-${number}`)}`, `-bind=${host}`];
				const joins = hosts.slice(0, 3).map((each) => `-retry-join=${each}`);
				const limits = "limits { http_max_conns_per_client = 10000 }";
				const settings = `performance { raft_multiplier = ${multiplier} } ${limits} ${hcl}`;
				const common = [`-client=${host}`, "-retry-interval=1s", `-log-level=${logLevel}`, "-hcl", settings];
				const [command = "", ...args] = [...program, "agent", ...own, ...joins, ...common, ...role];
				agent.process = spawn(command, args, { stdio: ["ignore", log, log] });
			},
		};

		agent.start();
		return agent;
	});
	const servers = agents.slice(0, 3);
	const [, , , client] = agents as [Agent, Agent, Agent, Agent];

	async function leader(): Promise<Agent> {
		let found: Agent | undefined;
		await until(`a leader of ${name}`, async () => {
			const responses = servers.map(({ host }) =>
				exchange(host, "GET", "/v1/status/leader", undefined, { timeoutMs: 1_000 }).catch(() => undefined),
			);
			const texts = (await Promise.all(responses)).map((response) => response?.text.trim() ?? "");
			found = servers.find(({ host }) => texts.filter((text) => text === `"${host}:8300"`).length >= 2);
			return found !== undefined;
		});
		return found as Agent;
	}

	await leader();
	await until(`writes through the client of ${name}`, async () => (await putOnce(client.host)) === 200);
	return {
		name,
		servers,
		client,
		leader,
		logs: () => hosts.map((_, number) => readFileSync(join(dir, `log-${number}`), "utf8")).join(""),
		async close() {
			for (const agent of agents) {
				const ended = new Promise((resolve) => agent.process.once("close", resolve));
				if (agent.process.exitCode !== null || agent.process.signalCode !== null) continue;
				agent.process.kill("SIGKILL");
				await ended;
			}
			rmSync(dir, { recursive: true, force: true });
		},
	};
}

/** Sends one write and returns its HTTP status. */
export async function putOnce(host: string): Promise<number> {
	return (await exchange(host, "PUT", "/v1/kv/bench/once", "x", { timeoutMs: 20_000 })).status;
}

/** Formats a line with the results of both sides and the ratio of each pair. */
export function formatRow(
	label: string,
	[ours, theirs]: readonly [readonly number[], readonly number[]],
	unit: string,
): string {
	const ratios = ours.map((value, round) => value / (theirs[round] ?? Number.NaN));
	const [a, b, ratio] = [
		formatSpread(spread(ours), unit),
		formatSpread(spread(theirs), unit),
		formatSpread(spread(ratios), "x"),
	];
	return `${label.padEnd(20)}disco ${a.padEnd(30)}consul ${b.padEnd(30)}disco/consul ${ratio}`;
}
