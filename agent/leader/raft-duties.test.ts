import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { parseServerMember, type ServerMember } from "../gossip/pool/server-member.ts";
import type { ConfigurationChange, Server } from "../raft/index.ts";
import { createRaftDuties } from "./raft-duties.ts";

type Dependencies = Parameters<typeof createRaftDuties>[0];

const record = (number: number) => ({
	...({ name: `s${number}`, address: `10.0.0.${number}`, port: 8301, status: "alive" } as const),
	tags: { role: "consul", dc: "dc1", port: "8300", id: String(number), vsn: "2", build: "1.14.4:0.2.0:disco" },
});

function leaderOf(voters: readonly number[], members: readonly Parameters<typeof parseServerMember>[0][]) {
	let servers: readonly Server[] = voters.map((id) => ({ id: `${id}`, address: `10.0.0.${id}:8300`, voter: true }));
	const pool = new Map(members.map((member) => [member.tags["id"] ?? "", parseServerMember(member) as ServerMember]));

	const duties = createRaftDuties({
		selfId: "1",
		log: {
			cluster: () => ({ configuration: { servers } }),
			changeConfiguration: async ({ id }: ConfigurationChange) => {
				servers = servers.filter((server) => server.id !== id);
			},
		} as unknown as Dependencies["log"],
		pool: { health: () => [] } as unknown as Dependencies["pool"],
		admission: { checkCandidates: async () => undefined, mayJoin: () => true } as unknown as Dependencies["admission"],
		members: () => pool,
		autopilot: () => ({ cleanupDeadServers: true }) as ReturnType<Dependencies["autopilot"]>,
		writeAutopilot: async () => undefined,
		keepsServers: true,
		forceLeave: async () => expect.unreachable("its node would leave the catalog"),
		lost: {
			remember: async () => expect.unreachable("a server that left is not lost"),
			forgetReturned: async () => {},
		},
		clock: new FakeClock(),
		logger: silentLogger,
	});

	return { duties, ids: () => servers.map(({ id }) => id) };
}

it("takes only the vote from a fourth server that has failed", async () => {
	const { duties, ids } = leaderOf([1, 2, 3, 4], [...[1, 2, 3].map(record), { ...record(4), status: "failed" }]);
	await duties.cleanUp(true);
	expect(ids()).toEqual(["1", "2", "3"]);
});

it("removes a server that left from Raft's configuration, although gossip has forgotten it", async () => {
	const { duties, ids } = leaderOf([1, 2, 3], [1, 3].map(record));
	await duties.checkServers();
	// This leader may not know the whole pool yet.
	expect(ids()).toHaveLength(3);
	duties.left({ ...record(2), status: "left" } as unknown as Parameters<typeof duties.left>[0]);
	await duties.checkServers();
	expect(ids()).toEqual(["1", "3"]);
});
