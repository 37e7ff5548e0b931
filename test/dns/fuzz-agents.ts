import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { launchAgent } from "../support/agent-process.ts";
import type { DnsAddress } from "./exchange.ts";
import type { FuzzWorld } from "./fuzz-catalog.ts";

export interface FuzzAgent {
	readonly dns: DnsAddress;
	stop(): Promise<void>;
}

/** Starts a development agent with this configuration and catalog. */
export async function startFuzzAgent(words: readonly string[], host: string, world: FuzzWorld): Promise<FuzzAgent> {
	const dir = mkdtempSync(join(tmpdir(), "disco-dns-"));
	const file = join(dir, "config.json");
	const ports = { dns: 8600, http: 8500, grpc: -1, grpc_tls: -1 };
	const fixed = { node_name: "agent-node", bind_addr: host, client_addr: host, ports };
	writeFileSync(file, JSON.stringify({ ...world.config, ...fixed, log_level: "error" }));

	const agent = launchAgent(["-dev", "-config-file", file], { words, env: { DISCO_COMPAT: "1" }, dir });
	const call = (method: string, path: string, body?: unknown) =>
		fetch(`http://${host}:8500${path}`, { method, ...(body === undefined ? {} : { body: JSON.stringify(body) }) });

	await agent.ready("the agent's own node is in its catalog", async () => {
		const answer = await call("GET", "/v1/health/service/consul?passing");
		return answer.ok && (await answer.text()).length > 10;
	});

	for (const { method, path, body } of world.calls) {
		const answer = await call(method, path, body);
		if (!answer.ok)
			throw new Error(`${words.join(" ")} ${path} ${JSON.stringify(body)}: ${answer.status} ${await answer.text()}`);
		await answer.text();
	}

	return { dns: { host, port: 8600 }, stop: () => agent.stop("SIGKILL") };
}
