import type { Connection } from "../../../lib/env/index.ts";
import type { GuardedEndpoints } from "../../endpoints/index.ts";
import type { GrpcServer } from "./grpc-server.ts";
import { createSubscriptions } from "./subscription.ts";

/** Serves gRPC on the server port. Consul's clients use it to subscribe to the health of services. */
export interface GrpcService {
	/** Serves a connection whose first byte has been read, and resolves when it has closed. Never throws. */
	serve(connection: Connection): Promise<void>;
	/** Makes subscribers start over. Called when a snapshot has replaced the whole state. */
	onRestored(): void;
	/** Closes all open connections. Connections that arrive later are closed immediately. */
	close(): void;
}

/**
 * Returns the gRPC service of a server. `endpoints` may be the server's own, or endpoints that also forward to other
 * datacenters.
 */
export function createGrpcService(endpoints: GuardedEndpoints): GrpcService {
	let server: Promise<GrpcServer> | undefined;
	let isClosed = false;

	/** Loads the gRPC server when it is first used, because it is large and disco's own agents do not need it. */
	function load(): Promise<GrpcServer> {
		server ??= import("./grpc-server.ts").then(({ createGrpcServer }) =>
			createGrpcServer(createSubscriptions(endpoints)),
		);
		return server;
	}

	return {
		async serve(connection) {
			if (isClosed) return;
			const loaded = await load();
			if (!isClosed) await loaded.serve(connection);
		},
		onRestored: () => void server?.then((loaded) => loaded.onRestored()),
		close() {
			isClosed = true;
			void server?.then((loaded) => loaded.close());
		},
	};
}
