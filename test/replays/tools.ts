import type { Checker } from "../support/checks.ts";
import type { DevAgent } from "../support/dev-agents.ts";
import { compat, replayer, splitCases, splitRoundRobin } from "./support.ts";

type Start = () => Promise<DevAgent>;

export function templateReplay(part: string, { address }: DevAgent, ...args: readonly string[]): Checker {
	const own = ["--bin", "node dist/disco-template.js -compat", "--http", `http://${address}`];
	return { command: replayer("template/replay.mjs", part, ...own, ...args), env: compat };
}

/** `-dedup` has no effect in disco, so no process follows another one. */
const differentCase = "dedup/the follower asks only for the shared data";

/** Returns the replays of consul-template's runner, each with an agent from `start`. */
export function runnerReplays(start: Start): Promise<Checker[]> {
	const files = splitCases<{ readonly name: string }>("template/runner-cases.json", (cases) =>
		splitRoundRobin(
			cases.filter(({ name }) => name !== differentCase),
			2,
		),
	);
	return Promise.all(files.map(async (file) => templateReplay("runner", await start(), "--cases", file)));
}

/** Returns the replays of envconsul, each with an agent from `start`. */
export function envReplays(start: Start): Promise<Checker[]> {
	const replays = splitCases("envconsul/cases.json", (cases) => splitRoundRobin(cases, 2)).map(async (file) => {
		const own = ["--bin", "node dist/disco-env.js -compat", "--http", `http://${(await start()).address}`];
		return { command: replayer("envconsul/replay.mjs", ...own, "--cases", file), env: compat };
	});
	return Promise.all(replays);
}
