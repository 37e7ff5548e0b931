import type { Checker } from "./checks.ts";

/**
 * Returns a checker that runs in a network with only loopback, and without this machine's environment variables, so
 * that it can reach neither a proxy nor a cloud's metadata. All its processes are killed when it exits. Needs root.
 */
export function isolated(...command: readonly string[]): Checker {
	const namespaces = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
	const variables = ["env", "-i", `PATH=${process.env["PATH"]}`, "LANG=C.UTF-8"];
	return { command: [...namespaces, ...variables, "sh", "-c", 'ip link set lo up && "$@"', "sh", ...command] };
}
