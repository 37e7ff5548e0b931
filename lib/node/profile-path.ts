import { homedir } from "node:os";
import { join } from "node:path";

/** Returns the path of the user's profile, which has the agent's address and a token. */
export function profilePath(env: Readonly<Record<string, string | undefined>>): string {
	const configDir = env["XDG_CONFIG_HOME"] || join(env["HOME"] || homedir(), ".config");
	return join(configDir, "disco", "profile.json");
}
