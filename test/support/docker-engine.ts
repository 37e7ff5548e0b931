import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { succeed } from "./programs.ts";
import { dockerVersion } from "./tools.ts";

/** A private Docker engine in its own network namespace. */
export interface DockerEngine {
	/** The prefix that runs a command in the engine's network namespace, with DOCKER_HOST set. */
	readonly inside: readonly [string, ...string[]];
	readonly dir: string;
	stop(): Promise<void>;
}

const script = "scripts/docker-engine.sh";

/** Starts an engine without images. It stops with this process at the latest. */
export async function startEngine(version = dockerVersion): Promise<DockerEngine> {
	const dir = mkdtempSync(join(tmpdir(), "disco-engine-"));
	await succeed("env", [`DISCO_DOCKER=${version}`, `DISCO_ENGINE_OWNER=${process.pid}`, "bash", script, "start", dir]);
	return {
		inside: ["bash", script, "run", dir],
		dir,
		stop: async () => void (await succeed("bash", [script, "stop", dir])),
	};
}
