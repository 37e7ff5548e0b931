import type { EtcdClient } from "../../etcd/index.ts";
import { MemoryEtcd } from "../../etcd/testing/memory-etcd.ts";
import type { ClientWorld } from "../cluster/clients.ts";
import { World } from "../cluster/world.ts";
import { EtcdServer } from "./server.ts";

/** A simulated world in which the servers keep their log in etcd. */
export class EtcdWorld extends World implements ClientWorld {
	readonly etcd = new MemoryEtcd(this.clock);
	readonly servers: readonly EtcdServer[];
	/** Wraps each server's etcd client, so that a test can plant a bug in it. */
	readonly sabotage: (client: EtcdClient) => EtcdClient;
	/** Whether reads without `?consistent` must also return the latest data. */
	readonly trustsLeader = true;
	// Such reads may be stale until this time, because the leader's lease was revoked.
	revokedUntilMs = 0;
	/** Restarts etcd. Undefined while etcd is running. */
	startEtcd: (() => void) | undefined;
	/** Whether etcd has lost part of the log. */
	hasLostBatches = false;
	/** Fraction of the messages between servers and etcd that are delayed by seconds. */
	lateRate = 0.003;
	/** Maximum time that etcd takes to process a call. On a slow disk, this can exceed the deadline. */
	etcdDelayMsMax = 0;
	/** Maps each written value to the index of its log entry, to check that no write is applied twice. */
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
		return this.servers.find(({ isLeader }) => isLeader);
	}
}
