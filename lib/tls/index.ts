/**
 * Handles TLS: the options of every client, the configuration and files of an interface, and both sides of a connection
 * between agents.
 */

export { type AcceptedTls, createTlsAcceptor, type TlsAcceptor } from "./accept.ts";
export { type ClientPems, clientCaCerts, clientTls } from "./client.ts";
export { type ConnectTlsOptions, connectTls } from "./connect.ts";
export { contextOptions, keyPermissionWarnings, readTlsFiles, serverOptions, type TlsFiles } from "./files.ts";
export { type InterfaceTls, type TlsVersion, tlsSuites } from "./interface-tls.ts";
export { findKeyProblem } from "./key-problem.ts";
