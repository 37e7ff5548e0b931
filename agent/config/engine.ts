import { isIP } from "node:net";
import { DiscoError } from "../../lib/errors.ts";
import { isLoopbackHost } from "../../lib/net/loopback.ts";
import type { InterfaceTls } from "../../lib/tls/index.ts";
import type { HttpSettings } from "./http.ts";
import type { Fragment } from "./keys.ts";

/** An etcd cluster in which the servers keep their replicated log. */
export interface EtcdEngineConfig {
	readonly endpoints: readonly { readonly host: string; readonly port: number }[];
	/** The prefix of all of this cluster's keys. It ends with a slash. */
	readonly prefix: string;
	/** Undefined if connections are not encrypted. */
	readonly tls: (InterfaceTls & { readonly serverName: string }) | undefined;
	/** Undefined if etcd needs no authentication. The password is read from the file at each login. */
	readonly login: { readonly user: string; readonly passwordFile: string } | undefined;
	/**
	 * The length of the leader's lease. After the leader fails, the other servers wait this long before one takes over.
	 */
	readonly leaseMs: number;
}

const portDefault = 2_379;
const endpointsMax = 32;
const leaseMsDefault = 5_000;
const leaseMsMin = 2_000;
const leaseMsMax = 60_000;

/**
 * The maximum size of a KV value or a transaction when the log is in etcd. It is half the size of a log entry, because
 * the command is larger than the value that it stores, and a transaction may include many keys.
 */
const valueBytesMax = 768 * 1024;

/**
 * Returns the etcd settings, or undefined if the servers keep their log in the built-in Raft. Fails with
 * `CONFIG_INVALID` for invalid values and for settings that conflict with the engine. Errors never include an address
 * that may contain a password.
 */
export function engineConfig(
	fragment: Fragment,
	context: {
		readonly dev: boolean;
		readonly datacenter: string;
		/**
		 * Whether the user set `bootstrap` or `bootstrap_expect`, as opposed to disco setting it on the first server of a
		 * new cluster.
		 */
		readonly isBootstrapSet: boolean;
		readonly warn: (text: string) => void;
	},
): EtcdEngineConfig | undefined {
	const address = (fragment.engine ?? "").trim();
	if (usesRaft(fragment)) {
		rejectEtcdKeys(fragment);
		return undefined;
	}

	// This is only a warning, because agents often share a file, and `disco cluster init` may turn this agent into a
	// server later.
	if (fragment.server !== true) {
		context.warn(
			"engine has no effect, because this agent is not a server; set server = true (-server), or remove engine",
		);
		return undefined;
	}

	checkServerSettings(fragment, context);
	const { endpoints, prefix } = parseAddress(address, context.datacenter);
	const tls = engineTls(fragment.engine_tls);
	const login = engineLogin(fragment);
	if (login !== undefined && tls === undefined && endpoints.some(({ host }) => !isLoopbackHost(host)))
		context.warn("engine_user: the password is sent to etcd without encryption; set engine_tls");

	return { endpoints, prefix, tls, login, leaseMs: validateLease(fragment.engine_lease) };
}

/** Returns whether the configuration selects Raft, which is the default engine. */
export function usesRaft({ engine = "" }: Fragment): boolean {
	return ["", "raft"].includes(engine.trim());
}

/** Rejects size limits that would allow writes too large for etcd. */
export function checkEngineLimits({ kvValueBytesMax, txnBytesMax }: HttpSettings): void {
	for (const [key, bytes] of [
		["kv_max_value_size", kvValueBytesMax],
		["txn_max_req_len", txnBytesMax],
	] as const)
		if (bytes > valueBytesMax)
			throw invalid(`limits.${key}: ${bytes} is too large for the etcd engine; use at most ${valueBytesMax}`);
}

function rejectEtcdKeys(fragment: Fragment): void {
	for (const key of ["engine_tls", "engine_user", "engine_password_file", "engine_lease"] as const)
		if (fragment[key] !== undefined)
			throw invalid(`${key} works only with the etcd engine; set engine = "etcd://HOST:2379", or remove ${key}`);
}

/** Rejects server settings that cannot work with etcd, and warns about those that have no effect with it. */
function checkServerSettings(
	fragment: Fragment,
	{ dev, isBootstrapSet, warn }: Parameters<typeof engineConfig>[1],
): void {
	if (dev)
		throw invalid("engine does not work with -dev, which keeps the state in memory; remove either engine or -dev");
	if (fragment.read_replica === true || fragment.non_voting_server === true)
		throw invalid(
			"engine and read_replica are both set; remove read_replica, because it has no meaning with the etcd engine",
		);
	if ((fragment.ports?.server ?? 0) < 0)
		throw invalid("ports.server is -1, but servers reach the leader through this port; set a port number");
	if (isBootstrapSet)
		warn(
			"bootstrap and bootstrap_expect have no effect with engine, because etcd decides which server leads; remove them",
		);
}

function parseAddress(address: string, datacenter: string): Pick<EtcdEngineConfig, "endpoints" | "prefix"> {
	const formatHint = "use etcd://HOST:PORT,HOST:PORT/PREFIX";
	if (address.includes("@"))
		throw invalid(
			"engine: the address must not contain a user name or password; set engine_user and engine_password_file",
		);

	const match = /^etcd:\/\/([^/]*)(?:\/(.*))?$/.exec(address);
	if (match === null) throw invalid(`engine: ${JSON.stringify(address)} is unknown; ${formatHint}, or "raft"`);
	const [, hosts = "", path = ""] = match;
	if (hosts === "") throw invalid(`engine: the address of etcd is missing; ${formatHint}`);

	const endpoints = hosts.split(",").map((text) => {
		const endpoint = parseEndpoint(text.trim());
		if (endpoint === undefined) throw invalid(`engine: ${JSON.stringify(text)} is not an address; ${formatHint}`);
		return endpoint;
	});
	if (endpoints.length > endpointsMax)
		throw invalid(`engine: too many addresses (${endpoints.length}); list at most ${endpointsMax}`);

	const prefix = path.replace(/\/+$/, "");
	if (!/^[\w./-]{0,200}$/.test(prefix))
		throw invalid(
			`engine: the prefix ${JSON.stringify(prefix.slice(0, 210))} must be at most 200 characters long and contain only letters, digits and . _ - /`,
		);
	return { endpoints, prefix: `${prefix === "" ? `disco/${datacenter}` : prefix}/` };
}

function parseEndpoint(text: string): { readonly host: string; readonly port: number } | undefined {
	const [, ipv6, name = "", digits] = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
	const port = digits === undefined ? portDefault : Number(digits);
	if (port < 1 || port > 65_535) return undefined;
	if (ipv6 !== undefined) return isIP(ipv6) === 6 ? { host: ipv6, port } : undefined;
	return /^[\w.-]+$/.test(name) ? { host: name, port } : undefined;
}

function engineTls(fragment: Fragment["engine_tls"]): EtcdEngineConfig["tls"] {
	if (fragment === undefined) return undefined;
	const {
		ca_file: caFile = "",
		cert_file: certFile = "",
		key_file: keyFile = "",
		server_name: serverName = "",
	} = fragment;
	if ((certFile === "") !== (keyFile === ""))
		throw invalid("engine_tls.cert_file and engine_tls.key_file must be used together; set both, or remove both");

	return {
		caFile,
		caFolder: "",
		certFile,
		keyFile,
		serverName,
		versionMin: "TLSv1.2",
		suites: [],
		verifyIncoming: false,
		verifyOutgoing: true,
	};
}

function engineLogin({
	engine_user: user = "",
	engine_password_file: passwordFile = "",
}: Fragment): EtcdEngineConfig["login"] {
	if ((user === "") !== (passwordFile === ""))
		throw invalid("engine_user and engine_password_file must be used together; set both, or remove both");
	return user === "" ? undefined : { user, passwordFile };
}

function validateLease(leaseMs = leaseMsDefault): number {
	if (leaseMs >= leaseMsMin && leaseMs <= leaseMsMax && leaseMs % 1_000 === 0) return leaseMs;
	throw invalid(
		`engine_lease: etcd leases are in whole seconds; use a value from "${leaseMsMin / 1_000}s" to "${leaseMsMax / 1_000}s"`,
	);
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
