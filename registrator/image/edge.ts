import { chownSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { createClient, isClientError } from "../../client/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { nodeClock, writeFileAtomic } from "../../lib/node/index.ts";
import { parseDialects } from "../labels/index.ts";
import { isOff } from "../metadata.ts";
import { main as runRegistrator } from "../program.ts";
import { agentAddress, childProgram, type Environment, userOf } from "./child.ts";
import { type EdgeMode, edgePlan } from "./edge-plan.ts";
import { type Program, whenReady } from "./supervisor.ts";

const agentFolder = "/data/agent";
const modeFile = "/data/edge-mode";
/** The files that `disco cluster init` and `join` write (docs/secure-a-cluster.md). The identity is written last. */
const clusterFile = (name: string) => `${agentFolder}/cluster/${name}`;
const identityFile = clusterFile("identity.json");

/** How long the balancer waits for the agent before it starts with its saved routes. */
const balancerWaitMs = 3_000;
const nodeOptions = ["--optimize-for-size", "--max-semi-space-size=1", "--v8-pool-size=1"];

/**
 * Returns the programs of the image disco-edge. Every user of the machine can reach the agent's port, so even a single agent is a secure cluster.
 * Errors: `USAGE`, `OPTION_INVALID`.
 */
export async function edgePrograms(args: readonly string[], env: Environment, log: (line: string) => void) {
	const labels = parseDialects(env["DISCO_LABELS"] ?? "").join(",");
	const isNew = !existsSync(identityFile);
	const { mode, agentArgs, joinToken } = edgePlan(args, isNew ? undefined : storedMode(), networkInterfaces());
	const user = userOf("disco");
	mkdirSync(agentFolder, { recursive: true, mode: 0o700 });
	chownSync(agentFolder, user.uid, user.gid);
	await writeFileAtomic(modeFile, `${mode}\n`, { mode: 0o600 });
	if (isNew && existsSync("/data/raft"))
		log("the volume has the data of another disco image, which disco-edge does not use");
	if (mode === "single")
		log("the agent listens only on loopback; to add machines, replace this container by disco-edge init");

	const agent = childProgram("agent", ["disco", ...agentArgs, `-data-dir=${agentFolder}`], {
		env: { ...env, DISCO_JOIN_TOKEN: joinToken ?? env["DISCO_JOIN_TOKEN"] },
		user,
		nodeOptions,
	});
	return { agent, tools: [registrator(mode, labels, env), balancer(env, isNew)] };
}

function storedMode(): EdgeMode | undefined {
	const text = existsSync(modeFile) ? readFileSync(modeFile, "utf8").trim() : "";
	return (["single", "init", "join"] as const).find((mode) => mode === text);
}

/** Runs in this process, which needs no memory for another Node, and already has root's access to Docker's socket. */
function registrator(mode: EdgeMode, labels: string, env: Environment): Program {
	let address: string | undefined;
	const run = async (stop: AbortSignal) => {
		// Balancers of other machines reach only published ports.
		const addresses = mode === "single" ? ["-internal", "-ip=127.0.0.1"] : [`-ip=${address}`];
		const options = [
			"-explicit",
			`-owner=${nodeName()}`,
			`-labels=${labels}`,
			`-token-file=${clusterFile("registrator.token")}`,
		];
		const joining = env["DISCO_JOIN_NETWORKS"];
		if (joining && !isOff(joining)) options.push("-join-networks");
		return `exit code ${await runRegistrator([...addresses, ...options, `consul://${agentAddress}`], env, stop)}`;
	};
	const isReady = async () => {
		address = await ownAddress();
		return address !== undefined;
	};
	return whenReady({ name: "registrator", run }, isReady, nodeClock);
}

/** Starts as root, because ports 80 and 443 belong to the machine. HAProxy then drops its rights. */
function balancer(env: Environment, isNew: boolean): Program {
	const [token, key] = [clusterFile("balancer.token"), clusterFile("routes.key")];
	const args = ["-data-dir=/data/balancer", `-key-file=${key}`, `-consul-token-file=${token}`];
	const program = childProgram("balancer", ["disco-template", "balancer", ...args], { env, nodeOptions });
	const untilMs = isNew ? Number.POSITIVE_INFINITY : nodeClock.monotonicMs() + balancerWaitMs;
	const isReady = async () => {
		if (!existsSync(identityFile)) return false;
		if (!existsSync(token) || !existsSync(key)) {
			throw new DiscoError(
				"EDGE_NOT_ADMITTED",
				"this machine got no token for its balancer; join a cluster of disco-edge init whose servers are all newer than 0.2.0, with an empty volume",
			);
		}
		return nodeClock.monotonicMs() > untilMs || (await ownAddress()) !== undefined;
	};
	return whenReady(program, isReady, nodeClock);
}

function nodeName(): string {
	return (JSON.parse(readFileSync(identityFile, "utf8")) as { readonly node: string }).node;
}

/** Returns the address at which other agents reach this one; undefined until the agent answers and knows the tokens of the tools. */
async function ownAddress(): Promise<string | undefined> {
	if (!existsSync(identityFile)) return undefined;
	const client = createClient({ address: agentAddress, tokenFile: clusterFile("template.token") });
	try {
		const members = await client.agent.members({ signal: AbortSignal.timeout(balancerWaitMs) });
		const name = nodeName();
		return members.find(({ Name }) => Name === name)?.Addr;
	} catch (error) {
		// The agent logs why it is not ready.
		if (isClientError(error)) return undefined;
		throw error;
	} finally {
		client.close();
	}
}
