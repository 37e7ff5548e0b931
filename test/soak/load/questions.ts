import { Resolver } from "node:dns/promises";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import type { SoakAgent } from "../world.ts";
import type { Load } from "./load.ts";
import { Worker } from "./worker.ts";

const dnsPort = 8600;

/** Queries each agent's DNS server for a service. The answers must eventually contain only instances that exist. */
export class Questions implements Load {
	readonly name = "dns";
	readonly #agents: readonly SoakAgent[];
	readonly #service: string;
	readonly #workers: readonly Worker[];

	constructor(agents: readonly SoakAgent[], service: string, pauseMs: number) {
		this.#agents = agents;
		this.#service = service;
		this.#workers = agents.map((agent) => new Worker(pauseMs, () => portsAt(agent, service)));
	}

	async stop(): Promise<void> {
		await Promise.all(this.#workers.map((worker) => worker.stop()));
	}

	async wrong(): Promise<readonly string[]> {
		const all = await Promise.all(
			this.#agents.map(async (agent) => {
				const { value } = await agent.client.health.service(this.#service, {
					consistency: "consistent",
					passing: true,
				});
				const [answered, ports] = [await portsAt(agent, this.#service), value.map(({ Service }) => Service.Port)];
				// A UDP answer may contain only some of the instances.
				const isRight = answered.every((port) => ports.includes(port)) && answered.length > 0 === ports.length > 0;
				return isRight
					? []
					: [`${agent.name} answered with the ports ${answered.join(" ")} instead of ${ports.join(" ")}`];
			}),
		);
		return all.flat();
	}

	get resultCount(): number {
		return this.#workers.reduce((sum, { doneCount }) => sum + doneCount, 0);
	}

	toString(): string {
		return `${this.resultCount} questions answered`;
	}
}

async function portsAt({ host }: SoakAgent, service: string): Promise<readonly number[]> {
	const resolver = new Resolver({ timeout: 3_000, tries: 2 });
	resolver.setServers([`${host}:${dnsPort}`]);
	try {
		return (await resolver.resolveSrv(`${service}.service.consul`)).map(({ port }) => port);
	} catch (error) {
		if (errorCode(error) === "ENOTFOUND") return [];
		throw new DiscoError("DNS_FAILED", `${host} did not answer: ${errorCode(error)}`, { cause: error });
	}
}
