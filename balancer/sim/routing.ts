import type { ModelServer } from "../../template/haproxy/testing/runtime-model.ts";
import type { Worker } from "./model/worker.ts";

/** Returns a backend's servers that may receive requests, excluding the one that only holds requests. */
export function activeServers(worker: Worker, backend: string | undefined): readonly ModelServer[] {
	const servers = worker.backends.get(backend ?? "") ?? [];
	return servers.filter(({ name, admin, weight }) => admin === "ready" && weight > 0 && name !== "hold");
}
