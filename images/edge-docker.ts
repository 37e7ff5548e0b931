import { existsSync, readFileSync } from "node:fs";
import { silentLogger } from "../lib/log/index.ts";
import { dockerAddress } from "../registrator/docker/address.ts";
import type { Docker } from "../registrator/docker/docker.ts";
import { connectDocker } from "../registrator/docker/events.ts";
import type { Environment } from "./child.ts";

/** Returns a client for the Docker engine that disco-edge's registrator uses. It sends no request yet. */
export function connectEdgeDocker(env: Environment): Promise<Docker> {
	const files = { exists: existsSync, readText: (path: string) => readFileSync(path, "utf8") };
	const isCompatMode = false;
	return connectDocker(dockerAddress(env, files, isCompatMode), { logger: silentLogger });
}
