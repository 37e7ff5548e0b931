/**
 * RPC between agents: calls from a client to a server and from a server to the leader, and the methods that a server
 * serves.
 */

export { createForwardingEndpoints, type ForwardingEndpoints } from "./forward/create-forwarding-endpoints.ts";
export { createDatacenterEndpoints, type DatacenterEndpoints } from "./forward/datacenter-endpoints.ts";
export type { WanServer } from "./forward/datacenter-router.ts";
export { storedRole, storedToken } from "./forward/families/acl-convert.ts";
export { createKeyringEndpoint } from "./forward/families/keyring.ts";
export { serveSnapshots } from "./forward/families/snapshot.ts";
export { requestFirstCertificate } from "./forward/request-certificate.ts";
export { type RecoveryReport, requestRecoveries } from "./forward/request-recoveries.ts";
export { routeToDatacenters } from "./forward/route-datacenters.ts";
export { createServedMethods } from "./forward/served-methods.ts";
export { callServer, parseAddress } from "./forward/servers.ts";
export { createGrpcService, type GrpcService } from "./grpc/index.ts";
export { registerRequest } from "./wire/catalog-structs.ts";
export { type AdmittedConnection, firstBytes, listenOnServerPort, nativeProtocols } from "./wire/first-byte.ts";
export { methods } from "./wire/methods.ts";
export type { ServedMethod } from "./wire/rpc.ts";
export { isUnknownMethod } from "./wire/unknown-method.ts";
