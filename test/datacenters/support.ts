import { Resolver } from "node:dns/promises";
import { join } from "node:path";
import { type Client, createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { ClusterAgent } from "../cluster/cluster.ts";
import { eventually, succeed } from "../support/programs.ts";

/** An agent that can also query other datacenters. */
export class DatacenterAgent extends ClusterAgent {
	/** Clients of this agent for other datacenters, by the datacenter's name. */
	readonly #elsewhere = new Map<string, Client>();

	/** Returns a client that queries another datacenter through this agent. */
	about(datacenter: string): Client {
		let client = this.#elsewhere.get(datacenter);
		if (client === undefined) {
			client = createClient({ address: `${this.host}:8500`, datacenter });
			this.#elsewhere.set(datacenter, client);
		}
		return client;
	}

	/** A resolver that asks the agent's DNS server. */
	get dns(): Resolver {
		const resolver = new Resolver({ timeout: 10_000, tries: 2 });
		resolver.setServers([`${this.host}:8600`]);
		return resolver;
	}

	/** Runs our CLI against this agent and returns its standard output. */
	command(...words: string[]): Promise<string> {
		return succeed(process.execPath, [program, ...words], { env: { CONSUL_HTTP_ADDR: `${this.host}:8500` } });
	}

	closeClients(): void {
		for (const client of [this.client, ...this.#elsewhere.values()]) client.close();
	}
}

export interface TestDatacenter {
	readonly name: string;
	readonly servers: readonly [DatacenterAgent, ...DatacenterAgent[]];
	/** An agent that is not a server. */
	readonly clientAgent: DatacenterAgent;
	close(): Promise<void>;
}

/** The gossip key of all pools. */
export const gossipKey = Buffer.alloc(32, 7).toString("base64");
/** Short intervals, because the defaults are designed for distant datacenters. */
const gossip = '{ gossip_interval = "100ms" probe_interval = "300ms" probe_timeout = "200ms" suspicion_mult = 8 }';

/** Starts servers at `PREFIX.1`, `PREFIX.2`, ... and a client agent at `PREFIX.9`. Resolves when all respond. */
export async function startDatacenter(
	name: string,
	prefix: string,
	{
		servers: count,
		wan,
		consul,
	}: {
		readonly servers: number;
		/** Address of a server in another datacenter, which the first server joins. */
		readonly wan?: string;
		/** The real Consul binary. If omitted, disco is started. */
		readonly consul?: string;
	},
): Promise<TestDatacenter> {
	const dir = temporaryDir();
	// Our first server becomes leader immediately, so it can use the default timeouts, which keep it the leader on a busy
	// machine. Consul's first server waits for a timeout.
	const raft =
		consul === undefined ? 'autopilot { server_stabilization_time = "0s" }' : "performance { raft_multiplier = 1 }";

	const options = { dir, ...(consul === undefined ? {} : { words: [consul] }) };

	const agent = (node: string, number: number, role: readonly string[]) => {
		const own = [`-datacenter=${name}`, `-data-dir=${join(dir, node)}`, `-encrypt=${gossipKey}`];
		const joining = [`-retry-join=${prefix}.1`, "-retry-interval=300ms"];
		const args = [...own, ...joining, "-hcl", `${raft} gossip_wan ${gossip}`, ...role];
		return new DatacenterAgent(node, `${prefix}.${number}`, args, options);
	};

	const servers = Array.from({ length: count }, (_, at) =>
		agent(`${name}-s${at + 1}`, at + 1, [
			"-server",
			...(at === 0 ? ["-bootstrap-expect=1"] : []),
			...(wan === undefined || at > 0 ? [] : [`-retry-join-wan=${wan}`, "-retry-interval-wan=300ms"]),
		]),
	);
	const clientAgent = agent(`${name}-c`, 9, []);
	const all = [...servers, clientAgent];

	const close = async () => {
		for (const each of all) each.closeClients();
		await Promise.all(all.map((each) => each.end("SIGKILL")));
	};

	for (const each of all) each.start();
	try {
		await eventually(`all agents of ${name} answer`, async () => {
			for (const { client } of all) if ((await client.catalog.nodes()).value.length < all.length) return false;
			const { Servers } = await clientAgent.client.operator.raftConfiguration();
			return Servers.filter(({ Voter }) => Voter).length === count;
		});
	} catch (error) {
		const outputs = all.map((each) => each.output()).join("\n");
		await close();
		throw new Error(outputs, { cause: error });
	}

	return { name, servers: servers as unknown as TestDatacenter["servers"], clientAgent, close };
}
