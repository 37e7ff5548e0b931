import { type EtcdClient, type EtcdClientOptions, EtcdLog, openEtcdClient } from "../../agent/etcd/index.ts";
import { List } from "../../agent/raft/testing/shared-tests.ts";
import { DiscoError } from "../../lib/errors.ts";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import type { EtcdCluster } from "../support/etcd.ts";

/** A server's log in a real etcd, with a state machine that lists the commands. */
export interface TestServer {
	readonly log: EtcdLog<number>;
	readonly client: EtcdClient;
	readonly machine: List;
	/** What the log has reported to the operator. */
	readonly lines: string[];
	/** Proposes a text. Resolves with its index. */
	write(text: string): Promise<number>;
	/** Cuts the server off from etcd, as if it had lost power. It does not give up its lease. */
	cut(): void;
	/** Reconnects the server. */
	connect(): void;
}

export interface TestServerOptions extends Partial<Pick<EtcdClientOptions, "tls" | "login">> {
	readonly id?: string;
	readonly datacenter?: string;
	readonly prefix?: string;
	/** The default is 2 s. A leader loses such a lease if this process or etcd pauses for a second. */
	readonly leaseMs?: number;
	readonly snapshotAfterEntries?: number;
	readonly trailingEntries?: number;
}

/** Returns a server that has not been started yet. */
export function testServer(etcd: Pick<EtcdCluster, "members">, options: TestServerOptions = {}): TestServer {
	const { id = "s1", datacenter = "dc1", prefix = `disco/${datacenter}/`, tls, login, ...settings } = options;
	const endpoints = etcd.members.map(({ host, port }) => ({ host, port }));
	const machine = new List();
	const lines: string[] = [];
	let isCut = false;
	const client = openEtcdClient({
		endpoints,
		clock: nodeClock,
		logger: silentLogger,
		...(tls === undefined ? {} : { tls }),
		...(login === undefined ? {} : { login }),
	});
	const log = new EtcdLog<number>({
		self: { id, address: `${id}:8300` },
		client: cuttable(client, () => isCut),
		prefix,
		datacenter,
		leaseMs: 2_000,
		...settings,
		machine,
		clock: nodeClock,
		random: nodeRandom,
		logger: createLogger({ level: "info", clock: nodeClock, write: (line) => void lines.push(line) }),
	});

	return {
		log,
		client,
		machine,
		lines,
		write: async (text) => (await log.propose(new TextEncoder().encode(text))).index,
		cut: () => {
			isCut = true;
		},
		connect: () => {
			isCut = false;
		},
	};
}

/** Returns a client whose calls and watches get no reply while `isCut` returns true. */
function cuttable(client: EtcdClient, isCut: () => boolean): EtcdClient {
	const reach = async <Value>(call: () => Promise<Value>): Promise<Value> => {
		const value = isCut() ? undefined : await call();
		if (isCut()) throw new DiscoError("ETCD_UNREACHABLE", "the test has cut the connection", { retryable: true });
		return value as Value;
	};
	return {
		transact: (...call) => reach(() => client.transact(...call)),
		grantLease: (...call) => reach(() => client.grantLease(...call)),
		renewLease: (...call) => reach(() => client.renewLease(...call)),
		revokeLease: (...call) => reach(() => client.revokeLease(...call)),
		status: (...call) => reach(() => client.status(...call)),
		watch: (request, observer) =>
			client.watch(request, {
				changed: (changes) => {
					if (!isCut()) observer.changed(changes);
				},
				ended: observer.ended,
			}),
		get endpoint() {
			return client.endpoint;
		},
		close: () => client.close(),
	};
}

/** Returns the first member's count of lease renewals for each result, such as `OK 10`. */
export async function renewalCounts({ members: [first] }: EtcdCluster): Promise<readonly string[]> {
	const metrics = await (await fetch(`http://${first?.host}:${first?.port}/metrics`)).text();
	const counts = metrics.matchAll(
		/^grpc_server_handled_total\{grpc_code="(\w+)",grpc_method="LeaseKeepAlive".* ([1-9]\d*)$/gm,
	);
	return [...counts].map(([, code, count]) => `${code} ${count}`);
}
