import { SimulatedServer } from "./server.ts";
import { World, type WorldOptions } from "./world.ts";

/** A simulation of servers that replicate their log with Raft. */
export class Cluster extends World {
	readonly servers: readonly SimulatedServer[];

	constructor(options: WorldOptions) {
		super(options);
		const ids = Array.from({ length: options.serverCount }, (_, index) => index + 1);
		const members = ids.map((index) => ({ id: `s${index}`, address: `10.0.0.${index}:8300` }));
		const initialMembers = members.slice(0, options.initialServerCount);

		this.servers = members.map((self) => new SimulatedServer(this, self, initialMembers));
		for (const server of this.servers) this.networkNodes.set(server.peer.address, server);
	}

	get leader(): SimulatedServer | undefined {
		return this.servers.find(({ isLeader }) => isLeader);
	}
}
