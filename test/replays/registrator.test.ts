import { it, onTestFinished } from "vitest";
import { launchAgent, wordsOf } from "../support/agent-process.ts";
import { type Checker, checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { startEngine } from "../support/docker-engine.ts";
import { background, succeed, whileRunning } from "../support/programs.ts";
import { compat, replayer, splitCases, splitRoundRobin, testDir } from "./support.ts";

/** `needs` names the registry that a case requires, if it is not Consul. */
type Case = { readonly name: string; readonly needs?: string };

/**
 * The registrator uses a port's first binding. Docker 20.10, with which the cases were recorded, lists bindings in a
 * different order.
 */
const needsOldEngine = ({ name }: Case) => name === "address/two-bindings-one-is-registered";

/** Prepares to replay some cases. The replay observes all containers, so it gets its own Docker engine. */
async function prepare(cases: string, hasAllRegistries: boolean, version?: string): Promise<Checker> {
	const engine = await startEngine(version);
	onTestFinished(() => engine.stop(), 60_000);
	const [enter, ...inside] = engine.inside;

	const start = async (command: readonly string[], probe: readonly string[]) => {
		const registry = background(enter, [...inside, ...command]);
		onTestFinished(() => registry.stop("SIGKILL"));
		const responses = () => succeed(enter, [...inside, ...probe]);
		await whileRunning([registry], "an answer of the registry", responses);
	};

	const [consul, etcd] = ["http://127.0.0.1:8500", "http://127.0.0.1:2379"];
	const args = ["-dev", "-log-level=warn", "-enable-script-checks"];
	const agent = launchAgent(args, { words: wordsOf("consul"), inside: engine.inside, until: "test" });
	const health = [...inside, "curl", "-sf", `${consul}/v1/health/service/consul?passing`];
	await agent.ready("Consul's own service", async () => (await succeed(enter, health)).includes("serfHealth"));

	if (hasAllRegistries) {
		await start(["etcd", "--enable-v2", "--data-dir", testDir(), "--logger=zap"], ["curl", "-sf", `${etcd}/health`]);
		const zookeeper = ["bash", "scripts/zookeeper.sh"];
		await start([...zookeeper, testDir(), "127.0.0.1"], [...zookeeper, "ask", "127.0.0.1"]);
	}

	const registries = ["--consul", consul, ...(hasAllRegistries ? ["--etcd2", etcd, "--zk", "127.0.0.1:2181"] : [])];
	const own = ["--bin", "node dist/disco-registrator.js -compat", "--cases", cases];
	return { command: [...engine.inside, ...replayer("registrator/replay.mjs", ...own, ...registries)], env: compat };
}

it("the recorded runs of registrator, with Consul, etcd and ZooKeeper", { timeout: checksTimeoutMs }, async () => {
	const files = splitCases<Case>("registrator/cases.json", (cases) => {
		const withConsul = cases.filter((each) => each.needs === undefined && !needsOldEngine(each));
		const [first = [], ...others] = splitRoundRobin(withConsul, 3);
		return [[...first, ...cases.filter(({ needs }) => needs !== undefined)], ...others, cases.filter(needsOldEngine)];
	});
	const parts = files.map((file, part) => prepare(file, part === 0, file === files.at(-1) ? "old" : undefined));
	await expectChecks({ passed: 141 }, ...(await Promise.all(parts)));
});
