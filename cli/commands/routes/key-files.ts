import { homedir } from "node:os";
import { join } from "node:path";
import type { CommandIo } from "../../command.ts";

/** Returns the key file that the balancer's variables name, or else those of disco-edge, disco-all and a plain balancer. */
export function usualKeyFiles(env: CommandIo["env"]): readonly string[] {
	const [file, dir] = [env["DISCO_KEY_FILE"]?.trim(), env["DISCO_BALANCER_DATA_DIR"]?.trim()];
	if (file) return [file];
	const own = join(env["HOME"] || homedir(), ".local/share/disco-balancer");
	const dirs = dir ? [dir] : ["/data/agent/cluster", "/data/balancer", own, "/var/lib/disco-balancer"];
	return dirs.map((each) => join(each, "routes.key"));
}
