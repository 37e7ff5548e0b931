/**
 * Sends the largest inputs that a server accepts to disco and to Consul, and prints the worst latency of a small
 * request during that time: `npm run bench -- large-inputs`.
 */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { devNull, tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { type Agent, exchange, startAgent } from "./agents.ts";
import { formatRow } from "./cluster-processes.ts";
import { instancePut, putAll } from "./fill.ts";
import { worstLatencyDuring } from "./slowest-beside.ts";

const rounds = 7;
const bodyBytes = 4 * 1024 * 1024 - 64;
const managementToken = randomUUID();
const dir = mkdtempSync(join(tmpdir(), "bench-config-"));
const configFile = join(dir, "services.hcl");

interface Input {
	readonly path: string;
	/** Returns the body of a PUT request. Without it, the request is a GET. */
	readonly body?: (round: number) => string | Buffer;
	readonly status: number;
	/** Runs before each request, and is not measured. */
	readonly prepare?: (agent: Agent, round: number) => Promise<void> | void;
}

const refusedBody = (body: string | Buffer): Input => ({ path: "catalog/register", body: () => body, status: 400 });

/** Returns a policy that is different in each round, because agents cache parsed policies. */
const policy = (count: number): Input => ({
	path: "acl/policy",
	body(round) {
		const rules = Array.from({ length: count }, (_, at) => `key_prefix "${round}/${at}" { policy = "read" }`);
		return JSON.stringify({ Name: `rules-${count}-${round}`, Rules: rules.join("\n") });
	},
	status: 200,
});

const inputs: Readonly<Record<string, Input>> = {
	"4 MiB, not UTF-8": refusedBody(Buffer.from(`{"X":"${"\xff".repeat(bodyBytes)}"}`, "latin1")),
	"4 MiB of escapes": refusedBody(`{"X":"${"\\n".repeat(bodyBytes / 2)}"}`),
	"4 MiB of objects": refusedBody(JSON.stringify({ X: Array(65_000).fill({ a: "b".repeat(54) }) })),
	"12,000 rules": policy(12_000),
	"40,000 rules": policy(40_000),
	"a slow filter": {
		path: `health/node/long?filter=${encodeURIComponent('Output matches "(.?){100}[^a]"')}`,
		status: 200,
	},
	"20,000 instances": { path: "health/service/web", status: 200, prepare: changeInstances },
	"a large reload": { path: "agent/reload", body: () => "", status: 200, prepare: writeServices },
};

/** Registers the instances of one service in the first round, and changes one of them in the others. */
function changeInstances({ host }: Agent, round: number): Promise<void> {
	return putAll(host, round === 0 ? 20_000 : 1, (at) => {
		const { path, body } = instancePut({ node: at % 1_000, service: "web", id: `web-${at}`, port: 8000 + round });
		return { path: `${path}?token=${managementToken}`, body };
	});
}

function writeServices(_: Agent, round: number): void {
	const service = (at: number) => `services { name = "s${at}", port = ${8000 + round}, check { ttl = "1h" } }\n`;
	const token = `acl { tokens { default = "${managementToken}" } }\n`;
	writeFileSync(configFile, token + Array.from({ length: 1_000 }, (_, at) => service(at)).join(""));
}

/**
 * Sends a request from a separate process, so that it does not delay the probes. Fails if the status is not the
 * expected one.
 */
async function send({ host, name }: Agent, { path, status }: Input, body: string | Buffer | undefined): Promise<void> {
	const upload = body === undefined ? [] : ["-X", "PUT", "--data-binary", "@-"];
	const options = ["-s", "-o", devNull, "-w", "%{http_code}", "-H", `X-Consul-Token: ${managementToken}`];
	const { stdout } = await execa("curl", [...options, ...upload, `http://${host}:8500/v1/${path}`], {
		input: body ?? "",
	});
	if (stdout !== String(status)) throw new Error(`${name} answered ${stdout} to ${path}`);
}

async function slowestMs(agent: Agent, input: Input, round: number): Promise<number> {
	await input.prepare?.(agent, round);
	const body = input.body?.(round);
	return (await worstLatencyDuring(agent.host, () => send(agent, input, body))).slowestMs;
}

/** Registers a node whose checks have the longest output. */
async function registerLongOutputs({ host }: Agent): Promise<void> {
	const Checks = Array.from({ length: 10 }, (_, at) => ({ CheckID: `c${at}`, Name: "c", Output: "a".repeat(4096) }));
	const body = JSON.stringify({ Node: "long", Address: "127.0.0.1", Checks });
	const { status, text } = await exchange(host, "PUT", `/v1/catalog/register?token=${managementToken}`, body);
	if (status !== 200) throw new Error(text);
}

const agents: Agent[] = [];
try {
	writeFileSync(configFile, "", { mode: 0o600 });
	agents.push(await startAgent("disco", "127.31.7.1", { managementToken, configFile }));
	agents.push(await startAgent("consul", "127.31.7.2", { managementToken, configFile }));
	for (const agent of agents) await registerLongOutputs(agent);
	for (const [label, input] of Object.entries(inputs)) {
		const times: [number[], number[]] = [[], []];
		for (let round = 0; round < rounds; round++)
			for (const [side, agent] of agents.entries()) times[side]?.push(await slowestMs(agent, input, round));
		console.log(formatRow(label, times, " ms"));
	}
} finally {
	for (const agent of agents) await agent.close();
	rmSync(dir, { recursive: true });
}
