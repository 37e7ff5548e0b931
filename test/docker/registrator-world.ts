import type { WantedService } from "../../registrator/mapping/registration.ts";
import { newHost } from "../support/addresses.ts";
import { launchAgent, type Maker, wordsOf } from "../support/agent-process.ts";
import { type Background, eventually, succeed } from "../support/programs.ts";

export const label = "disco-registrator-test";

/** A registry that tests can start. */
export interface Agent {
	readonly name: Maker;
	readonly address: string;
	/** The arguments instead of those for development mode. */
	readonly args?: readonly string[];
}

/** The real Consul and disco, each with its own address. */
export const agents: readonly Agent[] = [
	{ name: "consul", address: newHost() },
	{ name: "disco", address: newHost() },
];

/**
 * The agent that most tests use: disco, or the real Consul with DISCO_TEST_AGENT=consul. In the per-commit suite, the
 * registrator's replay and registrator-consul.test.ts cover the real Consul.
 */
export const testedAgents = agents.filter(({ name }) => name === (process.env["DISCO_TEST_AGENT"] ?? "disco"));

/** A service for tests that use only a backend. */
export const plainService: WantedService = {
	id: "host:web:80",
	name: "api",
	tags: [],
	meta: {},
	address: "2001:db8::1",
	port: 80,
	drainMs: 0,
	innerPort: 80,
	containerHostName: "inner",
};

/** A service in a response from `/v1/agent/services`. */
export interface Service {
	readonly ID: string;
	readonly Service: string;
	readonly Address: string;
	readonly Port: number;
	readonly Tags: readonly string[];
	readonly Meta: Readonly<Record<string, string>>;
}

/** Returns the response body. Fails on an error status. */
export const curl = (...args: string[]) => succeed("curl", ["-sSf", "--max-time", "5", ...args]);

/** Returns the services of these tests, whichever program has registered them. */
async function services(address: string): Promise<Service[]> {
	const response = JSON.parse(await curl(`http://${address}:8500/v1/agent/services`)) as Record<string, Service>;
	return Object.values(response).filter((service) => service.Service.startsWith("rt-"));
}

/** Waits until the agent has `count` of our services. */
export const waitForServiceCount = (address: string, count: number) =>
	eventually(
		`${count} services at ${address}`,
		async () => {
			const found = await services(address);
			if (found.length === count) return found;
			throw new Error(`${found.length} services: ${found.map(({ ID }) => ID).join(" ")}`);
		},
		20_000,
	);

/** Starts an agent and waits for its leader. */
export async function start({ name, address, args = ["-dev", "-log-level=warn"] }: Agent): Promise<Background> {
	const started = launchAgent(args, { words: wordsOf(name), host: address });
	const hasLeader = async () => (await curl(`http://${address}:8500/v1/status/leader`)).length > 4;
	await started.ready(`a leader at ${address}`, hasLeader);
	return started;
}

/** Runs a container that sleeps, with the service name `rt-api`. */
export const run = (name: string, ...options: string[]) =>
	succeed("docker", [
		"run",
		"-d",
		"--label",
		label,
		"--name",
		name,
		"-e",
		"SERVICE_NAME=rt-api",
		...options,
		"busybox:static",
		"sleep",
		"1000",
	]);

/** Starts `count` containers, a few at a time. */
export async function runMany(count: number): Promise<string[]> {
	const names = Array.from({ length: count }, (_, index) => `rt-${index}`);
	for (let first = 0; first < count; first += 5) {
		await Promise.all(names.slice(first, first + 5).map((name) => run(name, "--expose", "80")));
	}
	return names;
}

/** Removes every container that `run` has started. */
export async function removeContainers(): Promise<void> {
	const left = (await succeed("docker", ["ps", "-aq", "--filter", `label=${label}`])).split("\n").filter(Boolean);
	if (left.length > 0) await succeed("docker", ["rm", "-f", ...left]);
}
