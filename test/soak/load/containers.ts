import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startDockerApi } from "../../support/docker-api.ts";
import { succeed } from "../../support/programs.ts";
import type { SoakAgent } from "../world.ts";
import type { Store } from "./slots.ts";

/** A Docker engine with containers that publish port 80. */
export interface Engine {
	/** The value for `DOCKER_HOST`. */
	readonly address: string;
	start(name: string, hostPort: number): Promise<void>;
	die(name: string): Promise<void>;
	/** Interrupts the engine's connections, or makes it stop responding for a while. */
	disturb(forMs: number): Promise<void>;
	close(): Promise<void>;
}

/** Simulates the engine's API, so that a container costs no CPU time. */
export async function simulatedEngine(dir: string): Promise<Engine> {
	const docker = await startDockerApi(join(dir, "docker.sock"));
	return {
		address: docker.address,
		start: async (name, hostPort) => docker.start(name, hostPort),
		die: async (name) => docker.die(name),
		disturb: async () => docker.restart(),
		close: () => docker.close(),
	};
}

const engineNumber = "42";

/** Starts a real engine in its own network namespace. */
export async function realEngine(dir: string): Promise<Engine> {
	const home = join(dir, "engine");
	const script = (...words: readonly string[]) => succeed("bash", ["scripts/docker-engine.sh", ...words]);
	await script("start", home, engineNumber);

	const address = `unix://${home}/docker.sock`;
	const env = { DOCKER_HOST: address };
	const docker = (...words: readonly string[]) => succeed("docker", words, { env });
	await succeed("bash", ["scripts/docker-images.sh", "--run-only"], { env, timeoutMs: 300_000 });

	const options = ["-d", "--init", "--env=SERVICE_NAME=api"];
	return {
		address,
		async start(name, hostPort) {
			await docker(
				"run",
				...options,
				`--name=${name}`,
				`--publish=${hostPort}:80`,
				"busybox:static",
				"sleep",
				"100000",
			);
		},
		async die(name) {
			await docker("rm", "--force", name);
		},
		async disturb(forMs) {
			const pid = Number(readFileSync(join(home, "dockerd.pid"), "utf8"));
			process.kill(pid, "SIGSTOP");
			await new Promise((resolve) => setTimeout(resolve, forMs));
			process.kill(pid, "SIGCONT");
		},
		close: async () => void (await script("stop", home)),
	};
}

const portMin = 10_000;
const portCount = 20_000;

/**
 * Containers, and the services that disco-registrator registers for them in the catalog. The published port serves as
 * the version.
 */
export function containerStore(engine: Engine, { client }: SoakAgent): Store {
	const running = new Set<string>();
	const versions = new Map<number, number>();

	const remove = async (slot: string) => {
		if (running.delete(slot)) await engine.die(`soak-${slot}`);
	};

	return {
		name: "containers",
		remove,
		async put(slot, version) {
			await remove(slot);
			const port = portMin + (version % portCount);
			versions.set(port, version);
			await engine.start(`soak-${slot}`, port);
			running.add(slot);
		},
		async list() {
			const { value } = await client.catalog.service("api", { consistency: "consistent" });
			return new Map(
				value.map(({ ServiceID, ServicePort }) => [
					/:soak-(n\d+):80$/.exec(ServiceID)?.[1] ?? ServiceID,
					versions.get(ServicePort) ?? ServicePort,
				]),
			);
		},
	};
}
