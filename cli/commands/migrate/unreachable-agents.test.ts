import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { runMigration } from "./steps.ts";

it.each([
	["no agent", ["10.0.0.2", "10.0.0.3"], [], "AGENTS_UNREACHABLE"],
	["one of two agents", ["10.0.0.2", "10.0.0.3"], ["10.0.0.3:8301"], "CONTINUES"],
	["no agent, because there is none", [], [], "CONTINUES"],
])("if the new servers reach %s (%j, %j), the result is %s", async (_, addresses, reachable: string[], code) => {
	const side = {
		...{ node: "old", servers: [{ Node: "old", Address: "10.0.0.1:8300" }], members: [] },
		...{ clients: addresses.map((Addr) => ({ Name: Addr, Addr, Port: 8301 })), remoteServers: [], joinAddresses: [] },
	};
	const join = async (address: string) => {
		if (!reachable.includes(address)) throw new Error("no route to host");
	};
	const client = {
		status: { leader: async () => "" },
		snapshot: { save: async () => ({ headers: {}, body: [Buffer.from("state")] }), restore: async () => {} },
		agent: { members: async () => [], join },
	};
	// The old server's port is examined just before the server is stopped.
	const portState = () => Promise.reject(Object.assign(new Error("about to stop the server"), { code: "CONTINUES" }));

	const migration = {
		...{ from: side, to: side, fromClient: client, toClient: client, movedClient: client },
		...{ clock: new FakeClock(), portState, keep: async () => {}, print() {} },
	};
	await expect(runMigration(migration as never)).rejects.toMatchObject({ code });
});
