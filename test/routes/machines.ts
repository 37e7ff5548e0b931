import { randomBytes, randomUUID } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, onTestFailed } from "vitest";
import { ContainerFeed } from "../../edge/container-feed.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import type { Caller, ContainerService } from "../../protocol/catalog/container-instances.ts";
import { countersCommand, parseCounters } from "../../template/haproxy/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { currentHaproxy } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { whileRunning } from "../support/programs.ts";
import { newDir, startBalancer, type TestBalancer } from "./support.ts";

interface Endpoint {
	readonly Address: string;
	readonly Port: number;
}

/**
 * A balancer with an mTLS link. The test sends the catalog and the balancer what disco-edge's registrator would send.
 */
export class LinkedMachine {
	balancer!: TestBalancer;
	readonly services = new Map<string, ContainerService>();
	/** Additional flags for the balancer. */
	flags: readonly string[] = [];
	callers: readonly Caller[] = [];
	/** The names of all containers, including stopped ones. */
	existing: readonly string[] | undefined;
	readonly node: { readonly Node: string; readonly ID: string; readonly Address: string };
	readonly dir: string;
	readonly #containers = new ContainerFeed("");
	readonly #agent: () => DevAgent;

	constructor(Node: string, Address: string, dir: string, agent: () => DevAgent) {
		this.node = { Node, Address, ID: randomUUID() };
		this.dir = join(dir, Node);
		this.#agent = agent;
	}

	async start(agent = this.#agent().address): Promise<void> {
		mkdirSync(this.dir, { recursive: true });
		this.report();
		await this.#agent().client.catalog.register(this.node);

		const args = [
			"-link-port=8303",
			"-tcp-ports=7000",
			`-key-file=${this.dir}/../key`,
			`-program=${currentHaproxy()}`,
			...this.flags,
		];

		this.balancer = await startBalancer({
			host: this.node.Address,
			agent,
			dataDir: this.dir,
			args,
			containers: this.#containers,
		});
	}

	/** Forgets the containers and the files of a stopped machine. */
	reset(): void {
		this.services.clear();
		this.existing = undefined;
		rmSync(this.dir, { recursive: true, force: true });
	}

	/** Reports the running containers to the balancer. */
	report(): void {
		const { Node: node, Address: gateway } = this.node;
		this.#containers.update({
			node,
			gateway,
			services: [...this.services.values()],
			callers: this.callers,
			existing: this.existing,
		});
	}

	/** Starts the container `SERVICE` or `SERVICE/NAME`, but leaves the catalog as it is. */
	runUnseen(
		title: string,
		{ Address: address, Port: port }: Endpoint,
		labels: Record<string, string>,
	): ContainerService {
		const [name = "", container = name] = title.split("/");
		const id = `${this.node.Node}:${container}`;
		const service = {
			id,
			name,
			address,
			port,
			meta: { ...labels, disco_container: id },
			tags: [],
			status: "passing",
		} as const;

		this.services.set(container, service);
		this.report();
		return service;
	}

	async run(title: string, at: Endpoint, labels: Record<string, string>, isPublished = false): Promise<void> {
		const { id: ID, name: Service, meta: Meta } = this.runUnseen(title, at, labels);
		const place = isPublished ? { Address: at.Address, Port: at.Port } : {};
		await this.#agent().client.catalog.register({ ...this.node, Service: { ID, Service, Meta, ...place } });
	}

	async remove(container: string): Promise<void> {
		const { Node } = this.node;
		this.services.delete(container);
		this.report();
		await this.#agent().client.catalog.deregister({ Node, ServiceID: `${Node}:${container}` });
	}
}

/** Runs an agent and two linked balancers for all tests of a file, or new ones for each test. */
export function useMachines({ isFreshForEachTest = false } = {}) {
	const [before, after] = isFreshForEachTest ? [beforeEach, afterEach] : [beforeAll, afterAll];
	const [network, dir] = [newNetwork(), newDir()];
	let agent: DevAgent;
	const m1 = new LinkedMachine("m1", `${network}.11`, dir.path, () => agent);
	const m2 = new LinkedMachine("m2", `${network}.12`, dir.path, () => agent);

	before(async () => {
		agent = await startDevAgent(discoWords, `${network}.1`);
		writeFileSync(join(dir.path, "key"), randomBytes(32).toString("base64"));
		await Promise.all([m1.start(), m2.start()]);
		for (const { balancer } of [m1, m2]) {
			await whileRunning([m1.balancer, m2.balancer], "the link", () => /the link to m. works/.test(balancer.output()));
			await balancer.oldWorkersEnded();
		}
	});
	beforeEach(() => onTestFailed(() => console.error(m1.balancer.output(), m2.balancer.output())));
	// Vitest runs these hooks in reverse order, so the balancers stop before their directory is removed.
	afterAll(() => dir.remove());
	after(async () => {
		await Promise.all([m1.balancer?.stop(), m2.balancer?.stop()]);
		await agent?.stop();
		for (const machine of [m1, m2]) machine.reset();
	});

	/** Returns the causes in the request logs of both balancers. */
	const causes = async (address: string) =>
		(await agent.client.consumers.requests({ address })).Requests.map(({ Cause }) => Cause);
	return { m1, m2, network, causes, agent: () => agent };
}

export async function readCounters({ dir }: LinkedMachine) {
	return parseCounters(await nodeHaproxyClient.ask({ path: join(dir, "run/haproxy.sock") }, countersCommand, 10_000));
}

/** Returns the number of requests and connections that are open in a machine's routes. */
export async function countOpen(machine: LinkedMachine): Promise<number> {
	const backends = (await readCounters(machine)).filter(
		({ backend, server }) => backend.startsWith("route_") && !server,
	);
	return backends.reduce((sum, { open }) => sum + open, 0);
}

/** Returns what a TCP server sends until it closes the connection, or the error code. */
export function readUntilClosed(host: string, port: number, localAddress = host): Promise<string> {
	return connect({ host, port, localAddress })
		.toArray()
		.then(
			(chunks) => chunks.join(""),
			(error) => error.code,
		);
}
