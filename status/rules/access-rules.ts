import type { Facts } from "../facts.ts";
import { type Finding, failure, warning } from "../finding.ts";
import { isLoopbackOrSocket, isPublic, isWildcard } from "./addresses.ts";

/** Rules that detect an HTTP API that other machines can misuse without a token. */
export const accessRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	findOpenScriptChecks,
	findOpenRemoteExec,
	findPublicApi,
];

function findOpenScriptChecks(facts: Facts): readonly Finding[] {
	if (!facts.remoteScripts || !allowsAnonymousWrites(facts)) return [];

	return [
		failure(
			"scripts-open",
			"any machine that can reach the HTTP API can run commands here: enable_script_checks is on, the API is not restricted to loopback, and ACLs do not deny by default",
			"set enable_local_script_checks instead, which allows scripts only in configuration files",
		),
	];
}

function findOpenRemoteExec(facts: Facts): readonly Finding[] {
	if (!facts.remoteExec || !allowsAnonymousWrites(facts)) return [];

	return [
		failure(
			"remote-exec-open",
			"any machine that can reach the HTTP API can run commands on all agents that allow disco exec: disable_remote_exec is false, the API is not restricted to loopback, and ACLs do not deny by default",
			'set disable_remote_exec = true, or client_addr = "127.0.0.1"',
		),
	];
}

function findPublicApi(facts: Facts): readonly Finding[] {
	const exposed = publicAddresses(facts);
	if (exposed.length === 0 || !allowsAnonymousWrites(facts)) return [];

	return [
		warning(
			"api-open",
			`the HTTP API listens on the public address ${exposed[0]}, and ACLs do not deny by default: unless a firewall protects the API, anyone can change services and keys`,
			'set client_addr = "127.0.0.1", or allow writes only from your networks: http_config { allow_write_http_from = ["10.0.0.0/8"] }',
		),
	];
}

/** Returns whether other machines may write without a token. */
function allowsAnonymousWrites({ httpAddresses, deniesByDefault, writersAllowed }: Facts): boolean {
	return (
		!deniesByDefault && writersAllowed.length === 0 && httpAddresses.some((address) => !isLoopbackOrSocket(address))
	);
}

/**
 * Returns the public addresses on which the HTTP API listens. A wildcard address covers all of the machine's addresses.
 */
function publicAddresses({ httpAddresses, machineAddresses }: Facts): readonly string[] {
	const coveredByWildcard = httpAddresses.some(isWildcard) ? machineAddresses : [];
	return [...httpAddresses.filter(isPublic), ...coveredByWildcard.filter(isPublic)];
}
