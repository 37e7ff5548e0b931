/**
 * gRPC needs HTTP/2, while NTLM and upgrades other than WebSockets need HTTP/1.1. A server in an HAProxy backend offers
 * the same protocols for every request, so an HTTPS instance gets a second server with these options, which offer
 * HTTP/2. Only gRPC calls use that server, by selecting it by name (protocol.ctmpl).
 */
import type { Server } from "../../template/haproxy/index.ts";
import { serverLines } from "./protocol.ts";

const grpcServerOptions = `${serverLines.https} alpn h2,http/1.1`;

/** Returns the gRPC server for the same instance as a regular server. Weight 0 keeps it out of the round robin. */
export function grpcServer({ address, port }: Server, id: string | number): Server {
	return { name: `grpc.${id}`, address, port, weight: 0, state: "ready", options: grpcServerOptions };
}

export const isGrpcServer = (server: Server) => server.options === grpcServerOptions;
