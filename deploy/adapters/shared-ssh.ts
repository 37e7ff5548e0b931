import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { errorCode } from "../../lib/errors.ts";
import type { CommandIo } from "../../lib/terminal/command-io.ts";
import { renderSshWrapper } from "./ssh-wrapper.ts";

/**
 * Makes all `docker` commands for one host share a single SSH connection. A script named `ssh` (see ssh-wrapper.ts) is
 * written to a temporary directory, which is put first on the PATH. That directory also holds ssh's control socket.
 */

type Environment = CommandIo["env"];

/**
 * Matches a temporary directory that is suitable for the control socket. It must be short, because a socket path can be
 * at most 103 bytes long on macOS, and simple, because ssh treats spaces and `%` specially.
 */
const usableTempDirPattern = /^\/[\w./-]{1,27}$/;
const unwritableCodes = ["EACCES", "ENOENT", "ENOSPC", "EPERM", "EROFS"];
const stopTimeoutMs = 1_000;

/**
 * A background script that removes the directory when its standard input closes, which happens even if this process is
 * killed with `kill -9`. It removes the wrapper first, and then pauses so that an ssh that has just started can still
 * bind its socket.
 */
const cleanupScript = 'read -r _; [ -d "$1" ] || exit 0; rm -f "$1/ssh"; sleep 2; rm -rf "$1"';

/**
 * The wrapper's directory for each value of DOCKER_HOST, or undefined if it could not be created. Hosts do not share a
 * directory, because ssh would use the same socket name for identical addresses behind different jump hosts.
 */
const directories = new Map<string | undefined, string | undefined>();

/**
 * Returns an environment in which Docker's client, Compose and buildx share one SSH connection until this process
 * exits. They all find `ssh` on the PATH, so it does not matter whether the host comes from DOCKER_HOST or a context.
 */
export function withSharedSsh(env: Environment): Environment {
	const { DOCKER_HOST: host, DOCKER_CONTEXT: context, PATH: path } = env;
	const mayUseSsh = !host || Boolean(context) || host.startsWith("ssh://");

	// OpenSSH for Windows cannot share a connection.
	if (!mayUseSsh || path === undefined || process.platform === "win32") return env;

	if (!directories.has(host)) directories.set(host, createDirectory(env, path));
	const directory = directories.get(host);
	return directory === undefined ? env : { ...env, PATH: `${directory}:${path}` };
}

/**
 * Creates a private directory that contains the wrapper. Returns undefined on a read-only system, where each command
 * then opens its own connection.
 */
function createDirectory(env: Environment, path: string): string | undefined {
	let directory: string;
	try {
		directory = mkdtempSync(join(usableTempDirPattern.test(tmpdir()) ? tmpdir() : "/tmp", "disco-ssh-"));
	} catch (error) {
		if (unwritableCodes.includes(errorCode(error) ?? "")) return undefined;
		throw error;
	}

	const isFirstDirectory = ![...directories.values()].some(Boolean);
	if (isFirstDirectory) process.once("exit", () => removeDirectories(env));

	spawn("/bin/sh", ["-c", cleanupScript, "disco-ssh-janitor", directory], {
		env: { PATH: path },
		stdio: ["pipe", "ignore", "ignore"],
		detached: true,
	}).unref();

	writeFileSync(join(directory, "ssh"), renderSshWrapper(directory, path), { mode: 0o700 });
	return directory;
}

/**
 * Requests that each shared connection close after its last session, and removes the directories. An unresponsive
 * connection closes by itself when its timeouts expire.
 */
function removeDirectories(env: Environment): void {
	for (const directory of directories.values()) {
		if (directory === undefined || !existsSync(directory)) continue;

		const sockets = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isSocket());
		for (const { name } of sockets) {
			const args = ["-S", join(directory, name), "-O", "stop", "host"];
			spawnSync("ssh", args, { env, stdio: "ignore", timeout: stopTimeoutMs, killSignal: "SIGKILL" });
		}
		rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
	}
}
