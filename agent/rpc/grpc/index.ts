import type { Connection } from "../../../lib/env/index.ts";
import type { GuardedEndpoints } from "../../endpoints/index.ts";
import type { GrpcServer } from "./grpc-server.ts";
import { createSubscriptions } from "./subscription.ts";

/** Answers gRPC on the server port, which Consul's clients use to subscribe to the health of services. */
export interface GrpcService {
	/** Serves a connection after its first byte, and resolves when it has ended. Never throws. */
	serve(connection: Connection): Promise<void>;
	/** Called when a snapshot has replaced the whole state: subscribers have to start again. */
	restored(): void;
	/** Ends all open connections. Later ones are closed immediately. */
	close(): void;
}

/** Returns the gRPC service for a server. `endpoints` are its own, or those that also forward to other datacenters. */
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
		restored: () => void server?.then((loaded) => loaded.restored()),
		close() {
			isClosed = true;
			void server?.then((loaded) => loaded.close());
		},
	};
}
