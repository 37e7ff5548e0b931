import type { ModelServer } from "../../template/haproxy/testing/runtime-model.ts";
import type { Worker } from "./model/worker.ts";

/** Returns the servers of a backend that may get requests, without the one that only makes requests wait. */
export function activeServers(worker: Worker, backend: string | undefined): readonly ModelServer[] {
	const servers = worker.backends.get(backend ?? "") ?? [];
	return servers.filter(({ name, admin, weight }) => admin === "ready" && weight > 0 && name !== "hold");
}
