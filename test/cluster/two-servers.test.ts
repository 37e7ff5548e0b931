import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent } from "../support/agent-process.ts";
import { eventually, outcome, whileRunning } from "../support/programs.ts";

const network = newNetwork();
const dir = temporaryDir();
const settings = 'performance { raft_multiplier = 2 } autopilot { server_stabilization_time = "0s" }';
const env = { HOME: dir, XDG_CONFIG_HOME: "", XDG_DATA_HOME: "" };
const first = createClient({ address: `${network}.1:8500` });
const second = createClient({ address: `${network}.2:8500` });

const optionsOf = (number: 1 | 2) => [
	...["-server", `-node=s${number}`, `-bind=${network}.${number}`, `-client=${network}.${number}`],
	...[`-data-dir=${join(dir, `s${number}`)}`, "-bootstrap-expect=2", "-hcl", settings],
	...[`-retry-join=${network}.${3 - number}`, "-retry-interval=500ms"],
];

const start = (number: 1 | 2, command = ["agent"]) => launchAgent(optionsOf(number), { command, env, dir });
const disco = (...words: readonly string[]) => outcome(process.execPath, [program, ...words], { env });

async function bothVote(): Promise<boolean> {
	const { Healthy: isHealthy, Servers: servers } = await first.operator.autopilotHealth();
	return isHealthy && servers.filter(({ Voter }) => Voter).length === 2;
}

afterAll(() => {
	first.close();
	second.close();
});

it("recovers as disco doctor advises after one of two servers has lost its data", async () => {
	const [kept, lost] = [start(1), start(2)];
	await whileRunning([kept, lost], "two voters", bothVote, 60_000);
	await first.kv.put("k", "v");

	await lost.stop("SIGKILL");
	await eventually("no leader", async () => (await first.status.leader()) === "");
	rmSync(join(dir, "s2"), { recursive: true });
	const emptied = start(2);
	await whileRunning([kept, emptied], "the advice", async () =>
		(await disco("doctor", `-http-addr=${network}.1:8500`)).stdout.replaceAll(/\s+/g, " ").includes("recover -force"),
	);
	expect([await first.status.leader(), await second.status.leader()]).toEqual(["", ""]);

	await kept.stop("SIGTERM");
	const refused = await disco("cluster", "recover", ...optionsOf(1));
	expect(refused.stderr).toContain(`the server at ${network}.2:8300 can be reached`);
	const recovered = start(1, ["cluster", "recover", "-force"]);
	await whileRunning([recovered, emptied], "two voters again", bothVote, 60_000);
	await eventually(
		"the copy",
		async () => (await second.kv.raw("k", { consistency: "stale" })).value?.toString() === "v",
	);
}, 240_000);
