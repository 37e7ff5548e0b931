import { existsSync, readFileSync } from "node:fs";
import { globalAgent } from "node:http";
import { dockerAddress } from "../lib/docker/address.ts";
import { silentLogger } from "../lib/log/index.ts";
import type { Docker } from "../registrator/docker/docker.ts";
import { connectDocker } from "../registrator/docker/events.ts";
import type { Environment } from "./child.ts";

/** Returns a client for the Docker engine that disco-edge's registrator uses. It sends no request yet. */
export function connectEdgeDocker(env: Environment): Promise<Docker> {
	const files = { exists: existsSync, readText: (path: string) => readFileSync(path, "utf8") };
	const isCompatMode = false;
	return connectDocker(dockerAddress(env, files, isCompatMode), { logger: silentLogger });
}

/**
 * Returns whether Docker responds on a new connection, which it no longer does once it is shutting down. This closes
 * the process's other connections to Docker, because Docker 20.10 keeps responding on those.
 */
export async function isDockerAccepting(env: Environment): Promise<boolean> {
	const docker = await connectEdgeDocker(env);
	globalAgent.destroy();
	return (await docker.isResponding?.()) === true;
}
