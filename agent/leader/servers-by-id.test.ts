import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import type { ServerMember } from "../gossip/pool/server-member.ts";
import { reportCopiedServers, serversById } from "./servers-by-id.ts";

function server(name: string, id: string, status: ServerMember["status"] = "alive"): ServerMember {
	const address = `${name}:8300`;
	const common = { version: "1.14.4", engine: "raft", dataFormat: 4 } as const;
	return { ...common, id, name, address, status, expect: 0, bootstrap: false, voter: true };
}

const addresses: Readonly<Record<string, string>> = { a: "original:8300" };
const chosen = (...servers: readonly ServerMember[]) => serversById(servers, (id) => addresses[id]).get("a")?.name;

it("finds the server that was in the cluster before a copy of its data directory was started", () => {
	expect(chosen(server("original", "a"), server("copy", "a"))).toBe("original");
	expect(chosen(server("copy", "a"), server("original", "a"))).toBe("original");
});

it("finds the server that continues with the data directory of a failed one", () => {
	for (const status of ["failed", "left"] as const) {
		expect(chosen(server("original", "a", status), server("moved", "a"))).toBe("moved");
		expect(chosen(server("moved", "a"), server("original", "a", status))).toBe("moved");
	}
});

it("logs two living servers with the same ID once", () => {
	const lines: string[] = [];
	const logger = createLogger({ level: "info", clock: new FakeClock(), write: (line) => lines.push(line) });
	const report = reportCopiedServers(logger);
	report([server("x", "b"), server("y", "a"), server("z", "a", "failed")]);
	expect(lines).toEqual([]);
	for (let look = 0; look < 3; look++) report([server("x", "b"), server("y", "a"), server("z", "a")]);
	expect(lines).toHaveLength(1);
	expect(lines[0]).toMatch(/same ID.*y at y:8300, z at z:8300/);
});
