import type { EtcdClient } from "../../etcd/index.ts";
import { MemoryEtcd } from "../../etcd/testing/memory-etcd.ts";
import type { AskedWorld } from "../cluster/clients.ts";
import { World } from "../cluster/world.ts";
import { EtcdServer } from "./server.ts";

/** A simulated world in which the servers keep their log in etcd. */
export class EtcdWorld extends World implements AskedWorld {
	readonly etcd = new MemoryEtcd(this.clock);
	readonly servers: readonly EtcdServer[];
	readonly sabotage: (client: EtcdClient) => EtcdClient;
	readonly trustsLeader = true;
	revokedUntilMs = 0;
	/** Starts etcd again. Undefined while it runs. */
	startEtcd: (() => void) | undefined;
	/** Whether etcd has lost a part of the log. */
	hasLostBatches = false;
	/** Share of the messages between servers and etcd that take seconds. */
	lateRate = 0.003;
	/** Time that etcd needs for a call, at most. On a slow disk it can be longer than the deadline. */
	etcdDelayMsMax = 0;
	/** The values that were written, with the index of their entry. */
	readonly written = new Map<string, number>();

	constructor(
		options: { readonly seed: number; readonly serverCount: number },
		sabotage: (client: EtcdClient) => EtcdClient = (client) => client,
	) {
		super(options);
		this.sabotage = sabotage;
		this.servers = Array.from(
			{ length: options.serverCount },
			(_, at) => new EtcdServer(this, { id: `s${at + 1}`, address: `10.0.0.${at + 1}:8300` }),
		);
	}

	get leader(): EtcdServer | undefined {
		return this.servers.find(({ leads }) => leads);
	}
}
