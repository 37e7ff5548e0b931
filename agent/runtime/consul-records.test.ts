import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { createLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeDisk } from "../../lib/node/index.ts";
import { createDiskStore } from "../local/index.ts";
import { consulRecords } from "./consul-records.ts";

it("takes over the services and checks in a Consul agent's data directory", async () => {
	const { files } = JSON.parse(readFileSync("agent/runtime/consul-agent-files.json", "utf8")) as {
		readonly files: Readonly<Record<string, unknown>>;
	};
	const dir = mkdtempSync(join(tmpdir(), "disco-consul-"));

	for (const [path, content] of Object.entries(files)) {
		mkdirSync(dirname(join(dir, path)), { recursive: true });
		writeFileSync(join(dir, path), JSON.stringify(content));
	}

	const lines: string[] = [];
	const logger = createLogger({ level: "warn", clock: nodeClock, write: (line) => void lines.push(line) });
	const { services, checks, ttlStates } = await createDiskStore(nodeDisk, dir, logger, consulRecords).load();
	expect(lines).toEqual([]);
	expect(services).toMatchObject([
		{
			content: {
				id: "w 1",
				service: "web",
				port: 80,
				tags: ["a"],
				meta: { a: "b" },
				weights: { passing: 3, warning: 1 },
				taggedAddresses: { lan_ipv4: { address: "10.0.0.1", port: 80 } },
			},
		},
	]);

	const byId = Object.fromEntries(
		checks.map(({ registered, current }) => [current.checkId, { ...registered, content: current }]),
	);
	expect(byId).toMatchObject({
		_node_maintenance: { kind: "maintenance", content: { status: "critical", notes: "x" } },
		al: { kind: "alias", alias: { node: "", serviceId: "w 1" } },
		g: { kind: "grpc", target: "127.0.0.1:1/x", tls: { skipVerify: false } },
		h2: { kind: "h2ping", intervalMs: 3000 },
		s: { kind: "script", args: ["true"] },
		"service:w 1:1": {
			kind: "http",
			http: { url: "http://127.0.0.1:1", header: { a: ["b"] } },
			intervalMs: 10_000,
			timeoutMs: 2000,
			content: { serviceId: "w 1", serviceName: "web", serviceTags: ["a"] },
		},
		"service:w 1:2": { kind: "ttl", ttlMs: 3_600_000 },
		t: { kind: "ttl", ttlMs: 600_000 },
		tcp: { kind: "tcp", successBeforePassing: 2, content: { notes: "n", serviceId: "w 1" } },
	});
	expect(byId["h2"]).not.toHaveProperty("tls");
	expect(ttlStates).toEqual([{ checkId: "t", status: "passing", output: "", expiresAtMs: 2_000_000_000_000 }]);
});
