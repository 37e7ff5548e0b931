import { existsSync, readFileSync } from "node:fs";
import { forContainersVariable } from "../protocol/for-containers.ts";

const setpriv = "/usr/bin/setpriv";
/** The bit of CAP_NET_BIND_SERVICE in a capability mask. */
const netBindService = 1n << 10n;

/**
 * Returns whether the agent's settings might specify a port below 1024. Configuration files are not read here, so the
 * result is true whenever there is one.
 */
export function mayUseLowPorts(args: readonly string[], env: Readonly<Record<string, string | undefined>>): boolean {
	const setsPorts = args.some((arg) => /^--?(?:config-(?:file|dir)|[\w-]+-port)\b|\bports\b/.test(arg));
	// Serving DNS to containers requires port 53.
	return setsPorts || /dns/i.test(env[forContainersVariable] ?? "");
}

/**
 * Returns the command prefix that runs a program as this user with CAP_NET_BIND_SERVICE, which is required for ports
 * below 1024 on the host network. Node cannot pass on a capability itself. Returns an empty list if the container lacks
 * the capability; the program then reports which port it cannot open.
 */
export function lowPortsLauncher({ uid, gid }: { readonly uid: number; readonly gid: number }): readonly string[] {
	const [, permitted = "0"] = /^CapPrm:\s*(\w+)/m.exec(readFileSync("/proc/self/status", "utf8")) ?? [];
	if ((BigInt(`0x${permitted}`) & netBindService) === 0n || !existsSync(setpriv)) return [];

	const identity = [`--reuid=${uid}`, `--regid=${gid}`, "--clear-groups"];
	return [setpriv, ...identity, "--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"];
}
