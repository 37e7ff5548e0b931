import type { EtcdClient } from "./etcd-client.ts";
import type { GrpcEtcdClient } from "./grpc-client.ts";
import type { EtcdClientOptions } from "./options.ts";

/**
 * Returns a client that connects on its first call. The gRPC library is not loaded until then, because servers that do
 * not use etcd do not need it.
 */
export function openEtcdClient(options: EtcdClientOptions): EtcdClient {
	let client: GrpcEtcdClient | undefined;
	let loading: Promise<GrpcEtcdClient> | undefined;
	let isClosed = false;

	async function load(): Promise<GrpcEtcdClient> {
		const { GrpcEtcdClient } = await import("./grpc-client.ts");
		client = new GrpcEtcdClient(options);
		if (isClosed) client.close();
		return client;
	}

	async function loaded(): Promise<GrpcEtcdClient> {
		loading ??= load();
		return client ?? loading;
	}

	return {
		transact: async (transaction, call) => (await loaded()).transact(transaction, call),
		grantLease: async (id, seconds, call) => (await loaded()).grantLease(id, seconds, call),
		renewLease: async (id, call) => (await loaded()).renewLease(id, call),
		revokeLease: async (id, call) => (await loaded()).revokeLease(id, call),
		watch(request, observer) {
			let cancel: (() => void) | undefined;
			let isCancelled = false;
			loaded().then((ready) => {
				if (!isCancelled) cancel = ready.watch(request, observer);
			}, observer.ended);
			return () => {
				isCancelled = true;
				cancel?.();
			};
		},
		status: async (call) => (await loaded()).status(call),
		get endpoint() {
			return client?.endpoint ?? "";
		},
		close() {
			isClosed = true;
			client?.close();
		},
	};
}
