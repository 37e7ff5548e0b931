import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import { closePeerConnections } from "./lost-connections.ts";
import type { Peer } from "./peers.ts";

it("reports a master that stays silent, instead of assuming that it has no old workers", async () => {
	const socket = join(tmpdir(), `${randomUUID()}.sock`);
	const columns = "be_name srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_port";
	const proxy = { ask: async () => `1\n# ${columns}\n`, knowsBackend: () => true };
	const clock = { ...nodeClock, monotonicMs: () => nodeClock.monotonicMs() * 1_000 };

	const ended = closePeerConnections(proxy, socket, {} as Peer, { clock, signal: new AbortController().signal });
	await expect(ended).rejects.toMatchObject({ code: "HAPROXY_TIMEOUT" });
});
