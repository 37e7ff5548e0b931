/** Calls between agents: those of a client to a server and of a server to the leader, and the methods with which a server answers. */
export {
	type AdmittedConnection,
	firstBytes,
	listenOnServerPort,
	nativeProtocols,
	type ServerPortOptions,
} from "../wire/first-byte.ts";
export { methods } from "../wire/methods.ts";
export type { ServedMethod } from "../wire/rpc.ts";

export { askForCertificate } from "./ask-for-certificate.ts";
export {
	createForwardingEndpoints,
	type ForwardingEndpoints,
	type ForwardingOptions,
} from "./create-forwarding-endpoints.ts";
export { createDatacenterEndpoints, type DatacenterEndpoints } from "./datacenter-endpoints.ts";
export type { WanServer } from "./datacenter-router.ts";
export { askKeyrings } from "./families/keyring.ts";
export { serveSnapshots } from "./families/snapshot.ts";
export { routeToDatacenters } from "./route-datacenters.ts";
export { createServedMethods, type FireEvent } from "./served-methods.ts";
export { callServer } from "./servers.ts";
