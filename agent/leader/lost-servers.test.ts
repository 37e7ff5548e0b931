import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { autopilotDefaults } from "../datacenter/operator.ts";
import { type Command, createStateMachine, encodeCommand } from "../fsm/index.ts";
import { serverService } from "../gossip/pool/node-entry.ts";
import { StateStore } from "../state/index.ts";
import { createLostServers } from "./lost-servers.ts";

const id = "00000000-0000-0000-0000-000000000003";
const address = "10.0.0.3:8300";
const newStore = () => new StateStore({ wakeSlices: () => undefined, hashSecret: String });

/** Returns the state of a leader whose server s3 has instances of these services. */
function leader(services: readonly string[]) {
	const store = newStore();
	const machine = createStateMachine(store);
	let index = 0;

	const apply = (command: Command) => {
		const result = machine.apply(++index, encodeCommand(command));
		if (!result.ok) throw result.error;
		return result.value;
	};

	apply({ kind: "autopilot", content: autopilotDefaults });
	const node = { node: "s3", id, address: "10.0.0.3", datacenter: "dc1", taggedAddresses: null, meta: null };

	for (const [at, name] of ["consul", ...services].entries()) {
		const service = { ...serverService({ port: "8300" }), id: `${name}-${at}`, service: name };
		apply({ kind: "register", registration: { ...node, skipNodeUpdate: false, service, checks: [] } });
	}

	const write: Parameters<typeof createLostServers>[0]["write"] = async (content, expected) =>
		apply({ kind: "autopilot", content, index: expected });
	const lost = createLostServers({ store, write, clock: new FakeClock(), logger: silentLogger });

	return { lost, apply, machine, listed: () => store.autopilot().value?.lostServers ?? [] };
}

it("keeps a server and its services through new settings and a snapshot", async () => {
	const { lost, apply, machine, listed } = leader(["web", "billing", "web"]);
	await lost.remember({ id, name: undefined, address, failedMs: 1_000 });
	apply({ kind: "deregister", deregistration: { node: "s3" } });
	await lost.remember({ id, name: "s3", address });
	apply({ kind: "autopilot", content: { ...autopilotDefaults, minQuorum: 3 } });
	expect(listed()).toMatchObject([
		{ id, name: "s3", address, failedMs: 1_000, services: ["billing", "web"], instanceCount: 3 },
	]);
	const restored = newStore();
	await createStateMachine(restored).restore(machine.snapshot());
	expect(restored.autopilot().value).toMatchObject({ minQuorum: 3, lostServers: listed() });
});

it.each([
	["another server", { id: "other", name: "s4" }, 1],
	["its ID", { id, name: "renamed" }, 0],
	["its name", { id: "new", name: "S3" }, 0],
])("forgets a server only if it returns: %s", async (_, working, count) => {
	const { lost, listed } = leader([]);
	await lost.remember({ id, name: "s3", address });
	await lost.forgetReturned([working]);
	expect(listed()).toHaveLength(count);
});

it("keeps 32 servers and 50 names of services for each", async () => {
	const { lost, listed } = leader(Array.from({ length: 60 }, (_, at) => `service-${at}`));
	for (let at = 0; at < 40; at++) await lost.remember({ id: `${at}`, name: `old-${at}`, address });
	await lost.remember({ id, name: "s3", address });
	expect(listed()).toHaveLength(32);
	expect(listed().at(-1)).toMatchObject({ instanceCount: 60, services: { length: 50 } });
});
