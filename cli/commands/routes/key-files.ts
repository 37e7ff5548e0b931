import { homedir } from "node:os";
import { join } from "node:path";
import type { CommandIo } from "../../command.ts";

/**
 * Returns the paths at which to look for the balancer's key file, which encrypts the private keys of certificates. This
 * is the path configured by the balancer's environment variables, or else the default locations for disco-edge,
 * disco-all and a standalone balancer.
 */
export function defaultKeyFiles(env: CommandIo["env"]): readonly string[] {
	const [file, dir] = [env["DISCO_KEY_FILE"]?.trim(), env["DISCO_BALANCER_DATA_DIR"]?.trim()];
	if (file) return [file];

	const userDir = join(env["HOME"] || homedir(), ".local/share/disco-balancer");
	const dirs = dir ? [dir] : ["/data/agent/cluster", "/data/balancer", userDir, "/var/lib/disco-balancer"];
	return dirs.map((each) => join(each, "routes.key"));
}
