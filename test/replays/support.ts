import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { newHost, workerPorts } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";

const recorded = "test/conformance";

/** The environment for replays, which compare disco with the reference's behaviour. */
export const compat = { DISCO_COMPAT: "1" };

/** Returns the command that runs a replayer. */
export const replayer = (path: string, ...args: readonly string[]) => [
	process.execPath,
	`${recorded}/${path}`,
	...args,
];

/** Returns the paths of the recordings in a directory. */
export const recordings = (dir: string) =>
	readdirSync(`${recorded}/${dir}`)
		.sort()
		.map((name) => `${recorded}/${dir}/${name}`);

/** Distributes items round-robin. Replays mostly wait, so their parts run concurrently, each with its own agent. */
export function splitRoundRobin<Item>(items: readonly Item[], count: number): readonly (readonly Item[])[] {
	return Array.from({ length: count }, (_, part) => items.filter((_, at) => at % count === part));
}

/** Returns a directory that is removed after the test. */
export function testDir(): string {
	const dir = mkdtempSync(join(tmpdir(), "disco-replay-"));
	onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
	return dir;
}

/** Splits the `cases` of a recording across several files, and returns their paths. */
export function splitCases<Case>(
	path: string,
	divide: (cases: readonly Case[]) => readonly (readonly Case[])[],
): readonly string[] {
	const recording = JSON.parse(readFileSync(`${recorded}/${path}`, "utf8")) as { readonly cases: readonly Case[] };
	const dir = testDir();
	return divide(recording.cases).map((cases, part) => {
		const file = join(dir, `${part}.json`);
		writeFileSync(file, JSON.stringify({ ...recording, cases }));
		return file;
	});
}

/**
 * Returns the variable that gives one of `count` replayers its share of this worker's ports, for the agents that it
 * starts.
 */
export function replayPortsEnv(part: number, count: number): { readonly REPLAY_PORTS: string } {
	const share = Math.floor(workerPorts.count / count);
	return { REPLAY_PORTS: `${workerPorts.first + part * share}+${share}` };
}

/** Starts an agent for this test, and waits until its own node is in the catalog. */
export async function freshAgent(
	args: readonly string[] = [],
	words: readonly [string, ...string[]] = discoWords,
): Promise<DevAgent> {
	const agent = await startDevAgent(words, newHost(), args);
	onTestFinished(() => agent.stop());
	await eventually("the agent's node in the catalog", async () => {
		const { value } = await agent.client.health.service("consul", { passing: true });
		return Object.keys(value[0]?.Node.Meta ?? {}).length > 0;
	});
	return agent;
}
