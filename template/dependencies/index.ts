/** The data that templates use: one file for each kind of dependency, and the records that templates see. */
export { datacentersDependency } from "./datacenters.ts";
export { type DefaultProtection, defaultProtectionDependency, defaultSetKey } from "./default-protection.ts";
export type { Dependency, Fetched, FetchOptions, KeySecrets, NomadRead, Selection } from "./dependency.ts";
export { fileDependency } from "./file.ts";
export { createHostAddressReader, hostAddressDependency } from "./host-address.ts";
export { keyDependency, optionalKeyDependency } from "./key.ts";
export { descendants, directChildren, keyListDependency, safeKeyListDependency } from "./key-list.ts";
export { dependencyKinds, findKind, type KindTraits, listsAllServices } from "./kinds.ts";
export { findLease } from "./leases.ts";
export { listProxies, localProxyDependency, type ProxyKind, type ProxyProcess } from "./local-proxy.ts";
export { findRealPath, readConfigText } from "./nginx-includes.ts";
export { nodeDependency } from "./node.ts";
export { nodesDependency } from "./nodes.ts";
export { preparedQueryDependency } from "./prepared-query.ts";
export type {
	HealthCheckRecord,
	KeyPairRecord,
	NodeDetailRecord,
	ServiceInstanceRecord,
	ServiceNameRecord,
} from "./records.ts";
export {
	checkFilterText,
	connectDependency,
	findNameProblem,
	isServiceText,
	listedServiceDependency,
	namedServiceDependency,
	serviceDependency,
	worstStatus,
} from "./service.ts";
export { servicesDependency } from "./services.ts";
