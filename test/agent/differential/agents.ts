import { launchAgent, wordsOf } from "../../support/agent-process.ts";
import { eventually } from "../../support/programs.ts";
import { freePort, program } from "../support.ts";
import type { Sides } from "./sequence.ts";
import { sideAt } from "./sides.ts";

export interface Pair {
	readonly sides: Sides;
	stop(): Promise<void>;
}

/**
 * Starts the real Consul at `NETWORK.1` and disco at `NETWORK.2`. Both are servers named `n1`. With `managementToken`,
 * they deny everything by default, and that token is sent with requests that have none.
 */
export async function startPair(
	network: string,
	{ ours = program, managementToken = "" }: { readonly ours?: string; readonly managementToken?: string } = {},
): Promise<Pair> {
	const common = ["-dev", "-node=n1", "-enable-script-checks", "-log-level=warn"];
	// Without this, Consul delays a TTL check's new output, and disco does not.
	common.push("-hcl", 'check_update_interval = "0s"');

	const hosts = [`${network}.1`, `${network}.2`] as const;
	const ports = [await freePort(hosts[0]), await freePort(hosts[1])] as const;
	const at = (side: 0 | 1) => [
		`-http-port=${ports[side]}`,
		"-dns-port=-1",
		...(managementToken === "" ? [] : ["-hcl", aclSettings(managementToken)]),
	];
	const env = { DISCO_COMPAT: "1" };
	const started = [
		launchAgent([...common, ...at(0), "-grpc-port=-1"], { words: wordsOf("consul"), host: hosts[0] }),
		launchAgent([...common, ...at(1)], { words: [process.execPath, ours], host: hosts[1], env }),
	];
	const sides = [
		sideAt("consul", hosts[0], ports[0], managementToken),
		sideAt("disco", hosts[1], ports[1], managementToken),
	] as const;

	const stop = async () => {
		for (const side of sides) side.close();
		for (const agent of started) await agent.stop("SIGKILL");
	};

	try {
		for (const side of sides) {
			await eventually(`${side.name} in its own catalog`, async () =>
				(await side.send({ method: "GET", path: "/v1/health/service/consul?passing" })).body.includes("serfHealth"),
			);
			await rewriteOwnNode(side);
		}
	} catch (error) {
		await stop();
		throw error;
	}

	return { sides, stop };
}

/**
 * Changes the agent's node and changes it back, so that it gets a new `ModifyIndex`. This is needed because Consul
 * creates the node in one write or two, depending on whether its leader or its agent is faster.
 */
async function rewriteOwnNode(side: Sides[number]): Promise<void> {
	const ownNode = async () => JSON.parse((await side.send({ method: "GET", path: "/v1/catalog/nodes" })).body)[0];
	await eventually(`the addresses of ${side.name} in its catalog`, async () =>
		Boolean((await ownNode()).TaggedAddresses),
	);
	const { ID, Node, Address, TaggedAddresses, Meta } = await ownNode();
	for (const NodeMeta of [{ ...Meta, changed: "yes" }, Meta]) {
		const body = JSON.stringify({ ID, Node, Address, TaggedAddresses, NodeMeta });
		const reply = await side.send({ method: "PUT", path: "/v1/catalog/register", body });
		if (reply.status !== 200) throw new Error(`${side.name} refused its own node: ${reply.body}`);
	}
}

function aclSettings(token: string): string {
	const tokens = `tokens = { initial_management = "${token}", agent = "${token}" }`;
	return `acl = { enabled = true, default_policy = "deny", ${tokens} }`;
}
