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

	async function getClient(): Promise<GrpcEtcdClient> {
		loading ??= load();
		return client ?? loading;
	}

	return {
		transact: async (transaction, callOptions) => (await getClient()).transact(transaction, callOptions),
		grantLease: async (id, seconds, callOptions) => (await getClient()).grantLease(id, seconds, callOptions),
		renewLease: async (id, callOptions) => (await getClient()).renewLease(id, callOptions),
		revokeLease: async (id, callOptions) => (await getClient()).revokeLease(id, callOptions),
		watch(request, observer) {
			let cancel: (() => void) | undefined;
			let isCancelled = false;
			getClient().then((loadedClient) => {
				if (!isCancelled) cancel = loadedClient.watch(request, observer);
			}, observer.ended);
			return () => {
				isCancelled = true;
				cancel?.();
			};
		},
		status: async (callOptions) => (await getClient()).status(callOptions),
		get endpoint() {
			return client?.endpoint ?? "";
		},
		close() {
			isClosed = true;
			client?.close();
		},
	};
}
